import Basics

extension Keyspace {
    /// Answers a transaction that only reads: its compares and ranges see one state. It may read as
    /// much as one that writes.
    public func transaction(
        _ request: TransactionRequest
    ) -> Result<TransactionResponse, StoreError> {
        read(request) { path, view throws(KeyspaceError) in
            if try view.answerBytes(of: path) > Limits.transactionAnswerBytesMax {
                return .failure(.answersTooLarge)
            }
            return .success(try view.response(to: path))
        }
    }

    /// The same, but encoded, and a large answer comes in pieces, however large it is.
    public func transaction(
        _ request: TransactionRequest, as encoding: any TransactionEncoding
    ) -> Result<RangeAnswer, StoreError> {
        read(request) { path, view throws(KeyspaceError) in
            var room = AnswerRoom()
            return try answer(path, as: encoding, &room, in: view)
                .map { $0.whole(revision: view.state.revision) }
        }
    }

    private func read<Answer>(
        _ request: TransactionRequest,
        _ body: (TransactionPath, StateView) throws(KeyspaceError) -> Result<Answer, StoreError>
    ) -> Result<Answer, StoreError> {
        precondition(request.isReadOnly, "what writes goes through the log")
        do throws(StoreError) { try request.validate() } catch { return .failure(error) }
        return read { view throws(KeyspaceError) in
            let path = try view.choose(request)
            options.metrics.read(request, ranges: path.rangeCount)
            if let refusal = try view.refusal(of: path) { return .failure(refusal) }
            return try body(path, view)
        }
    }

    private func answer(
        _ path: TransactionPath, as encoding: any TransactionEncoding,
        _ room: inout AnswerRoom, in view: StateView
    ) throws(KeyspaceError) -> Result<JoinedAnswer, StoreError> {
        var joined = JoinedAnswer()
        joined.add(encoding.begin(succeeded: path.succeeded))
        for step in path.steps {
            switch step {
            case .range(let request):
                switch try answer(request, as: encoding, &room, in: view) {
                case .failure(let error): return .failure(error)
                case .success(let range):
                    let (head, tail) = encoding.around(range.summary)
                    joined.add(head)
                    joined.add(range)
                    joined.add(tail)
                }
            case .transaction(let path):
                switch try answer(path, as: encoding, &room, in: view) {
                case .failure(let error): return .failure(error)
                case .success(let inner):
                    joined.add(encoding.beginTransaction(bytes: inner.bytes))
                    joined.add(inner)
                }
            case .put, .deleteRange: preconditionFailure("what writes goes through the log")
            }
        }
        return .success(joined)
    }
}
