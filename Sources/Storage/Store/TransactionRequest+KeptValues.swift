extension TransactionRequest {
    /// Whether a put in any branch keeps its key's value, which is then written again.
    package var keepsValues: Bool {
        func keeps(_ operation: Operation) -> Bool {
            switch operation {
            case .put(let put): put.ignoresValue
            case .transaction(let nested): nested.keepsValues
            case .range, .deleteRange: false
            }
        }
        return success.contains(where: keeps) || failure.contains(where: keeps)
    }

    /// The same transaction, which may keep values of any size. Release 0.7 cannot read its entry.
    package var keepingAnyValues: TransactionRequest {
        changingOperations { operation in
            switch operation {
            case .put(var put) where put.ignoresValue:
                put.isKeptValueCounted = false
                return .put(put)
            case .transaction(let nested): return .transaction(nested.keepingAnyValues)
            case .put, .range, .deleteRange: return operation
            }
        }
    }

    package func changingOperations(_ change: (Operation) -> Operation?) -> TransactionRequest {
        TransactionRequest(
            compares: compares, success: success.compactMap(change),
            failure: failure.compactMap(change))
    }
}
