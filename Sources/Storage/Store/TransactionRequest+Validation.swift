public import Basics

// etcd's checks of requests, in etcd's order, with etcd's texts. They hold for every replica
// alike, so that `apply` may run them.

extension TransactionRequest {
    /// - Parameter operationsMax: what a server lets its clients do. Replicas go by the ceiling.
    public func validate(
        operationsMax: Int = Limits.transactionOperationsCeiling
    ) throws(StoreError) {
        try validateOperations(max: operationsMax)
        try Self.checkBranch(success)
        try Self.checkBranch(failure)
    }

    /// Up to so many keys are compared with each other: cheaper than sorting them.
    private static let pairsMax = 16

    private static func checkBranch(_ operations: [Operation]) throws(StoreError) {
        guard operations.count <= pairsMax else { return try search(operations) }
        for position in operations.indices {
            switch operations[position] {
            case .range: continue
            case .put(let put):
                for case .put(let earlier) in operations[..<position] where earlier.key == put.key {
                    throw .duplicateKey
                }
            case .deleteRange where operations.count == 1: continue
            case .deleteRange, .transaction: return try search(operations)
            }
        }
    }

    private static func search(_ operations: [Operation]) throws(StoreError) {
        if DuplicateKeys.exist(in: operations) { throw .duplicateKey }
    }

    /// A nested transaction gets what its parent leaves of the budget.
    private func validateOperations(max operationsMax: Int) throws(StoreError) {
        let count = max(compares.count, success.count, failure.count)
        if count > operationsMax { throw .tooManyOperations }
        for compare in compares { try compare.range.validate() }
        for operation in success { try operation.validate(max: operationsMax - count) }
        for operation in failure { try operation.validate(max: operationsMax - count) }
    }
}

extension Operation {
    fileprivate func validate(max operationsMax: Int) throws(StoreError) {
        switch self {
        case .range(let request): try request.range.validate()
        case .put(let request): try request.validate()
        case .deleteRange(let request): try request.range.validate()
        case .transaction(let request): try request.validateNested(max: operationsMax)
        }
    }
}

extension TransactionRequest {
    fileprivate func validateNested(max operationsMax: Int) throws(StoreError) {
        try validateOperations(max: operationsMax)
    }
}

extension PutRequest {
    public func validate() throws(StoreError) {
        try KeyRange.key(key).validate()
        if key.count > Limits.keyBytesMax { throw .keyTooLong }
        if ignoresValue, !value.isEmpty { throw .valueProvided }
        if ignoresLease, lease != 0 { throw .leaseProvided }
    }
}

extension KeyRange {
    /// The empty key is no key; as the start of a range it stands for the least key.
    public func validate() throws(StoreError) {
        if start.isEmpty, end == .single { throw .emptyKey }
    }
}

extension CommitRequest {
    /// Each key is changed once.
    public func validate() throws(StoreError) {
        if mutations.count > Limits.commitMutationsMax { throw .tooManyOperations }
        var keys: Set<Bytes> = []
        if mutations.count > 1 { keys.reserveCapacity(mutations.count) }
        for mutation in mutations {
            let key: Bytes
            switch mutation {
            case .put(let put, _, _): key = put
            case .delete(let deleted): key = deleted
            }
            if key.isEmpty { throw .emptyKey }
            if key.count > Limits.keyBytesMax { throw .keyTooLong }
            if mutations.count > 1, !keys.insert(key).inserted { throw .duplicateKey }
        }
        for condition in guards {
            switch condition {
            case .modRevision(let key, _), .createRevision(let key, _):
                if key.isEmpty { throw .emptyKey }
            case .unchanged(let range, _): try range.validate()
            }
        }
    }
}
