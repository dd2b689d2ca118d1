import Basics

extension StateView {
    /// Where the compares of a transaction lead.
    func choose(_ request: TransactionRequest) throws(KeyspaceError) -> TransactionPath {
        var succeeded = true
        for compare in request.compares where succeeded { succeeded = try holds(compare) }
        var path = TransactionPath(succeeded: succeeded, steps: [])
        for operation in succeeded ? request.success : request.failure {
            switch operation {
            case .range(let request): path.steps.append(.range(request))
            case .put(let request): path.steps.append(.put(request))
            case .deleteRange(let request): path.steps.append(.deleteRange(request))
            case .transaction(let request):
                path.steps.append(.transaction(try choose(request)))
            }
        }
        return path
    }

    /// Why a path cannot be taken; nil when it can.
    package func refusal(of path: TransactionPath) throws(KeyspaceError) -> StoreError? {
        for step in path.steps {
            let refusal: StoreError?
            switch step {
            case .range where Mutant.isOn(.rangeRevisionUnchecked): refusal = nil
            case .range(let request): refusal = self.refusal(ofRevisionWithin: request.revision)
            case .put(let request): refusal = try self.refusal(of: request)
            case .deleteRange: refusal = nil
            case .transaction(let path): refusal = try self.refusal(of: path)
            }
            if let refusal { return refusal }
        }
        return nil
    }

    package func refusal(of put: PutRequest) throws(KeyspaceError) -> StoreError? {
        if put.ignoresValue || put.ignoresLease, try current(put.key) == nil {
            return .keyNotFound
        }
        if put.lease != 0, try lease(put.lease) == nil { return .leaseNotFound }
        return nil
    }

    /// About the memory that ranges and previous values of a path will take, rather too much of it;
    /// once that is more than there may be, no more is counted. The same on all replicas.
    func answerBytes(of path: TransactionPath) throws(KeyspaceError) -> Int {
        try answerBytes(of: path, path.readsItself ? PutSizes(path) : nil)
    }

    /// What counts towards the limit on answers without being in the answer: the values that the
    /// puts of older entries keep.
    func countedKeptBytes(of path: TransactionPath) throws(KeyspaceError) -> Int {
        var sum: Int = 0
        for step in path.steps {
            switch step {
            case .put(let put)
            where put.ignoresValue && put.isKeptValueCounted && !put.wantsPrevious:
                sum += try answerBytes(of: RangeRequest(.key(put.key)), nil)
            case .transaction(let path): sum += try countedKeptBytes(of: path)
            case .put, .range, .deleteRange: break
            }
        }
        return sum
    }

    private func answerBytes(
        of path: TransactionPath, _ puts: PutSizes?
    ) throws(KeyspaceError) -> Int {
        var sum = 0
        for step in path.steps where sum <= Limits.transactionAnswerBytesMax {
            switch step {
            case .range(let request): sum += try answerBytes(of: request, puts)
            case .put(let put) where put.wantsPrevious:
                sum += try answerBytes(of: RangeRequest(.key(put.key)), nil)
            case .deleteRange(let request) where request.wantsPrevious:
                sum += try answerBytes(of: RangeRequest(request.range), puts)
            case .put, .deleteRange: break
            case .transaction(let path): sum += try answerBytes(of: path, puts)
            }
        }
        return sum
    }

    /// Of a range that may see what the transaction puts.
    private func answerBytes(
        of request: RangeRequest, _ puts: PutSizes?
    ) throws(KeyspaceError) -> Int {
        if request.countOnly { return 0 }
        let limit = Limits.transactionAnswerBytesMax
        // How many keys there are behind the last one is of no interest: any count will do.
        let selection = try select(
            request, RangeSelection.Bounds(wholeBytesMax: limit, sortedBytesMax: limit),
            at: try revision(readBy: request), count: 0)
        guard selection.isHeld else { return limit + 1 }
        return selection.bytes + (request.revision > 0 ? 0 : puts?.bytes(in: request.range) ?? 0)
    }

    /// The answer to a path that writes nothing.
    package func response(to path: TransactionPath) throws(KeyspaceError) -> TransactionResponse {
        var response = TransactionResponse(
            revision: state.revision, succeeded: path.succeeded, responses: [])
        for step in path.steps {
            switch step {
            case .range(let request):
                response.responses.append(.range(try self.response(to: request)))
            case .transaction(let path):
                response.responses.append(.transaction(try self.response(to: path)))
            case .put, .deleteRange: preconditionFailure("what writes goes through the log")
            }
        }
        return response
    }
}
