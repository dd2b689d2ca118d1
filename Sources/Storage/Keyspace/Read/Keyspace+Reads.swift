public import Basics
import LMDB

extension Keyspace {
    public func range(_ request: RangeRequest) -> Result<RangeResponse, StoreError> {
        options.metrics.ranges.add()
        do throws(StoreError) { try request.range.validate() } catch { return .failure(error) }
        return read { view throws(KeyspaceError) in
            if let refusal = view.refusal(ofRevision: request.revision) { return .failure(refusal) }
            let revision = try view.revision(readBy: request)
            return .success(try view.response(try select(request, .none, at: revision, in: view)))
        }
    }

    /// The keys of a range; of a page of a list with the count that the page before left.
    private func select(
        _ request: RangeRequest, _ bounds: RangeSelection.Bounds, at revision: Int64,
        in view: StateView
    ) throws(KeyspaceError) -> RangeSelection {
        var bounds = bounds
        if request.bytesMax > 0, request.limit > 0, request.isInKeyOrder {
            bounds.pageBytes = request.bytesMax
        }
        if request.skipsCount { return try view.select(request, bounds, at: revision, count: 0) }
        let selection = try view.select(
            request, bounds, at: revision, count: pageCounts.count(of: request, at: revision))
        pageCounts.note(selection, at: revision)
        return selection
    }

    /// Reads a range whose answer is measured first, and comes in pieces if it is large.
    public func range(
        _ request: RangeRequest, as encoding: any RangeEncoding
    ) -> Result<RangeAnswer, StoreError> {
        options.metrics.ranges.add()
        do throws(StoreError) { try request.range.validate() } catch { return .failure(error) }
        return read { view throws(KeyspaceError) in
            if let refusal = view.refusal(ofRevision: request.revision) { return .failure(refusal) }
            var room = AnswerRoom()
            return try answer(request, as: encoding, &room, in: view)
        }
    }

    /// The answer to a range whose revision can be read.
    ///
    /// - Parameter room: of what is held this takes its part.
    func answer(
        _ request: RangeRequest, as encoding: any RangeEncoding, _ room: inout AnswerRoom,
        in view: StateView
    ) throws(KeyspaceError) -> Result<RangeAnswer, StoreError> {
        let bounds = RangeSelection.Bounds(
            encoding: encoding, wholeBytesMax: room.wholeBytes, sortedBytesMax: room.sortedBytes)
        let revision = try view.revision(readBy: request)
        let selection = try select(request, bounds, at: revision, in: view)
        guard selection.isHeld || request.isInKeyOrder else { return .failure(.sortTooLarge) }
        let summary = RangeSummary(
            revision: view.state.revision, more: selection.more, count: selection.count,
            bytes: selection.bytes)
        if selection.isHeld, selection.bytes <= bounds.wholeBytesMax {
            room.wholeBytes -= selection.bytes
            return .success(.whole(summary, try view.encode(selection, as: encoding)))
        }
        let held = BudgetShare(selection.isHeld ? selection.heldBytes : 0, of: readers.sorted)
        guard held.bytes == 0 || !readers.sorted.isExhausted else {
            return .failure(.tooManyRequests)
        }
        room.sortedBytes -= held.bytes
        return .success(
            .pieces(
                KeyspaceRange(
                    selection, summary, as: encoding, revision: revision, readers, held)))
    }

    /// Makes a watcher. Errors come from its first `next`.
    public func watch(
        _ request: WatchRequest, by permit: AuthPermit? = nil
    ) -> KeyspaceWatch {
        hub.watch(request, by: permit)
    }

    /// Ids and times to live of all leases, by id; `remainingTTLSeconds` is the last checkpoint,
    /// or the granted time when there was none. Clocks are the `Lessor`'s business.
    ///
    /// - Parameter refusal: why there is no answer, if it says so of a key of any lease.
    public func leases(
        _ refusal: ((Bytes) -> StoreError?)? = nil
    ) -> Result<[LeaseStatus], StoreError> {
        read { view throws(KeyspaceError) in
            let leases = try view.leases()
            guard let refusal else { return .success(leases) }
            for lease in leases {
                if let error = try view.refusal(ofKeysOf: lease.id, refusal) {
                    return .failure(error)
                }
            }
            return .success(leases)
        }
    }

    /// The first refusal that one of a lease's keys gets. A lease that is gone has none.
    package func refusal(ofKeysOf lease: Int64, _ refusal: (Bytes) -> StoreError?) -> StoreError? {
        let result: Result<Void, StoreError> = read { view throws(KeyspaceError) in
            try view.refusal(ofKeysOf: lease, refusal).map { .failure($0) } ?? .success(())
        }
        guard case .failure(let error) = result else { return nil }
        return error
    }

    /// One lease, with its keys if asked for and if the budget has room for them.
    public func lease(_ id: Int64, keys: Bool) -> Result<LeaseStatus, StoreError> {
        read { view throws(KeyspaceError) in
            guard let entry = try view.lease(id) else { return .failure(.leaseNotFound) }
            if keys, options.budget != nil {
                var left: Int = options.answerBytesLeft
                try view.visitKeys(ofLease: id) { key in
                    left -= key.count
                    return left >= 0
                }
                guard left >= 0 else { return .failure(.tooManyRequests) }
            }
            return .success(
                LeaseStatus(
                    id: id, grantedTTLSeconds: entry.grantedTTLSeconds,
                    remainingTTLSeconds: entry.remainingTTLSeconds,
                    keys: keys ? try view.keys(ofLease: id) : []))
        }
    }

    /// A small named blob that is not part of the replicated state (membership apart).
    public func meta(_ name: String) throws(KeyspaceError) -> Bytes? {
        let found = try readers.read { view throws(KeyspaceError) in
            try view.blob(name)
        }
        return found ?? nil
    }

    func read<Value>(
        _ body: (StateView) throws(KeyspaceError) -> Result<Value, StoreError>
    ) -> Result<Value, StoreError> {
        do throws(KeyspaceError) {
            return try readers.read(body) ?? .failure(.stopped)
        } catch {
            return .failure(StoreError(error))
        }
    }
}

extension StoreError {
    /// What a client is told of a condition of the directory.
    public init(_ error: KeyspaceError) {
        switch error.code {
        // Another replica has what is damaged here, and this one is about to be rebuilt.
        case .corrupt:
            self = StoreError(.unavailable, "martlet: replica is damaged and is rebuilt: \(error)")
        case .noSpace: self = .noSpace
        default: self = StoreError(.unavailable, "etcdserver: \(error)")
        }
    }
}
