import Basics

extension Applier {
    /// An etcd transaction: everything that could refuse it is checked before the first write.
    mutating func apply(
        _ request: TransactionRequest
    ) throws(KeyspaceError) -> Result<TransactionResponse, StoreError> {
        if request.compares.isEmpty, request.failure.isEmpty, let put = request.onlyPutOnSuccess {
            return unsafe try apply(put)
        }
        do throws(StoreError) { try request.validate() } catch { return .failure(error) }
        let path = try view.choose(request)
        if let refusal = try view.refusal(of: path) { return .failure(refusal) }
        let answerBytes = try view.answerBytes(of: path)
        if try answerBytes + view.countedKeptBytes(of: path) > Limits.transactionAnswerBytesMax {
            return .failure(.answersTooLarge)
        }
        let isAnswered = isAwaited && answerBytes <= answerBytesLeft
        if isAnswered { answerBytesLeft -= answerBytes }
        var run = Run(revision: revision + 1, isAnswered: isAnswered)
        let response = try execute(path, &run)
        if run.changes > 0 {
            stored.state.revision = run.revision
            events.endCommit(first: revision, last: revision)
        }
        return isAwaited && !isAnswered ? .failure(.answerLost) : .success(response)
    }

    /// What most transactions are: one put that reads nothing.
    ///
    /// - Parameter value: stands for the put's own, and only while no events are kept.
    mutating func apply(
        _ put: PutRequest, value: ValuePieces? = nil
    ) throws(KeyspaceError) -> Result<TransactionResponse, StoreError> {
        do throws(StoreError) { try put.validate() } catch { return .failure(error) }
        if let refusal = try view.refusal(of: put) { return .failure(refusal) }
        let position = RecordPosition(revision: revision + 1, sub: 0)
        let existing = try view.current(put.key)
        if let value = unsafe value {
            events.add(
                unsafe try write(put.key, value, lease: put.lease, at: position, over: existing),
                withoutValueBytes: unsafe value.count)
        } else {
            events.add(
                try write(put.key, put.value, lease: put.lease, at: position, over: existing))
        }
        stored.state.revision = position.revision
        events.endCommit(first: revision, last: revision)
        return .success(
            TransactionResponse(
                revision: revision, succeeded: true, responses: [.put(PutResponse(previous: nil))]))
    }

    /// What a transaction has written so far.
    private struct Run {
        /// The revision of its writes.
        let revision: Int64
        /// Without this, ranges and previous values are left out of the response.
        let isAnswered: Bool
        var changes: UInt32 = 0

        var position: RecordPosition { RecordPosition(revision: revision, sub: changes) }
        var pending: Int64 { changes == 0 ? 0 : 1 }
    }

    private mutating func execute(
        _ path: TransactionPath, _ run: inout Run
    ) throws(KeyspaceError) -> TransactionResponse {
        var response = TransactionResponse(
            revision: 0, succeeded: path.succeeded, responses: [])
        response.responses.reserveCapacity(path.steps.count)
        for step in path.steps {
            switch step {
            case .range(let request):
                guard run.isAnswered else { continue }
                response.responses.append(
                    .range(try view.response(to: request, pending: run.pending)))
            case .put(let request):
                response.responses.append(.put(try execute(request, &run)))
            case .deleteRange(let request):
                response.responses.append(.deleteRange(try execute(request, &run)))
            case .transaction(let path):
                response.responses.append(.transaction(try execute(path, &run)))
            }
        }
        response.revision = revision + run.pending
        return response
    }

    private mutating func execute(
        _ request: PutRequest, _ run: inout Run
    ) throws(KeyspaceError) -> PutResponse {
        if request.ignoresValue { try relieve() }
        let existing = try view.current(request.key)
        let isAnswered = run.isAnswered && request.wantsPrevious
        var previous: KeyValue?
        if let existing, isAnswered || request.ignoresValue {
            previous = try view.keyValue(IndexedKey(key: request.key, entry: existing))
        }
        let value = request.ignoresValue ? previous?.value ?? [] : request.value
        let lease = request.ignoresLease ? existing?.lease ?? 0 : request.lease
        events.add(try write(request.key, value, lease: lease, at: run.position, over: existing))
        run.changes += 1
        return PutResponse(previous: isAnswered ? previous : nil)
    }

    private mutating func execute(
        _ request: DeleteRangeRequest, _ run: inout Run
    ) throws(KeyspaceError) -> DeleteRangeResponse {
        var previous: [KeyValue]? = run.isAnswered && request.wantsPrevious ? [] : nil
        var position: RecordPosition = run.position
        try removeKeys(in: request.range, at: &position, previous: &previous)
        defer { run.changes = position.sub }
        return DeleteRangeResponse(
            deleted: Int64(position.sub - run.changes), previous: previous ?? [])
    }
}

extension TransactionRequest {
    /// Nil also if that put reads something.
    var onlyPutOnSuccess: PutRequest? {
        guard success.count == 1, case .put(let put) = success[0] else { return nil }
        return put.wantsPrevious || put.ignoresValue || put.ignoresLease ? nil : put
    }
}
