extension TransactionRequest {
    /// Whether neither branch, nor one below it, writes anything: then it is a read, and no entry
    /// of the log.
    public var isReadOnly: Bool {
        !contains { operation in
            if case .range = operation { false } else { true }
        }
    }

    /// Whether a read may be answered from this replica's state as it is: as in etcd, if each of
    /// its ranges may. Without ranges nobody has said so.
    public var isSerializable: Bool {
        func isRange(serializable: Bool) -> Bool {
            contains { operation in
                if case .range(let request) = operation {
                    request.isSerializable == serializable
                } else {
                    false
                }
            }
        }
        return isRange(serializable: true) && !isRange(serializable: false)
    }

    /// Whether either branch, or one below it, puts anything.
    public var puts: Bool {
        contains { operation in
            if case .put = operation { true } else { false }
        }
    }

    /// Looks at the operations of both branches, and at those within nested transactions.
    private func contains(_ fits: (Operation) -> Bool) -> Bool {
        func isFitting(_ operation: Operation) -> Bool {
            if case .transaction(let nested) = operation { return nested.contains(fits) }
            return fits(operation)
        }
        return success.contains(where: isFitting) || failure.contains(where: isFitting)
    }
}
