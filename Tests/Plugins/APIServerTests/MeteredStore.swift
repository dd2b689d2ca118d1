import Basics
import Store
import TestSupport

/// Counts the keys that reads return, and the revisions that watches of a range pass.
final class MeteredStore: Store, ChangeIndex {
    private final class Watch: WatchStream {
        private let inner: any WatchStream
        private let work: Locked<Int>
        /// Nil for a watch that passes only its own events.
        private let position: Locked<Int64?>

        init(_ inner: any WatchStream, _ request: WatchRequest, _ work: Locked<Int>) {
            (self.inner, self.work) = (inner, work)
            let passesAll = request.range.end != .single && request.startRevision > 0
            position = Locked(passesAll ? request.startRevision - 1 : nil)
        }

        func next(bytesMax: Int, _ done: @escaping Completion<WatchBatch>) {
            inner.next(bytesMax: bytesMax) { [self] result in
                if case .success(let batch) = result {
                    let passed: Int? = position.withLock { position in
                        defer { position = position.map { _ in batch.revision } }
                        return position.map { Int(batch.revision - $0) }
                    }
                    work.withLock { $0 += passed ?? batch.events.count }
                }
                done(result)
            }
        }

        func requestProgress() { inner.requestProgress() }
        func cancel() { inner.cancel() }
    }

    let inner: KeyspaceStore
    let work: Locked<Int> = Locked(0)

    init() throws { inner = try KeyspaceStore() }

    var newestRevision: Int64? { inner.newestRevision }

    func range(_ request: RangeRequest, _ done: @escaping Completion<RangeResponse>) {
        inner.range(request) { [work] result in
            work.withLock { $0 += max(1, (try? result.get().keyValues.count) ?? 0) }
            done(result)
        }
    }

    func changes(_ request: ChangeRequest, _ done: @escaping Completion<[KeyChange]?>) {
        inner.changes(request) { [work] result in
            work.withLock { $0 += 1 + ((try? result.get()?.count) ?? 0) }
            done(result)
        }
    }

    func transaction(
        _ request: TransactionRequest, _ done: @escaping Completion<TransactionResponse>
    ) {
        work.withLock { $0 += request.success.count }
        inner.transaction(request, done)
    }

    func watch(_ request: WatchRequest) -> any WatchStream {
        Watch(inner.watch(request), request, work)
    }

    func commit(_ request: CommitRequest, _ done: @escaping Completion<CommitResponse>) {
        inner.commit(request, done)
    }

    func compact(to revision: Int64, _ done: @escaping Completion<Int64>) {
        inner.compact(to: revision, done)
    }

    func leaseGrant(id: Int64, ttlSeconds: Int64, _ done: @escaping Completion<LeaseStatus>) {
        inner.leaseGrant(id: id, ttlSeconds: ttlSeconds, done)
    }

    func leaseRevoke(id: Int64, _ done: @escaping Completion<Int64>) {
        inner.leaseRevoke(id: id, done)
    }

    func leaseKeepAlive(id: Int64, _ done: @escaping Completion<LeaseStatus>) {
        inner.leaseKeepAlive(id: id, done)
    }

    func leaseTimeToLive(id: Int64, keys: Bool, _ done: @escaping Completion<LeaseStatus>) {
        inner.leaseTimeToLive(id: id, keys: keys, done)
    }

    func leases(_ done: @escaping Completion<[Int64]>) { inner.leases(done) }
    func status(_ done: @escaping Completion<StoreStatus>) { inner.status(done) }
}
