import Basics
import Store

/// A lock that this process has been given.
///
/// A process can be paused until its lock has passed to another, and cannot know that when it goes
/// on. So write through `store`, and give `fencingToken` to every other system that you change.
public struct HeldLock: Sendable {
    /// The store, where every write throws `lockLost` and does nothing once the lock is gone. It
    /// refuses `revoke` and `compact`, which cannot be guarded.
    public let store: StoreHandle
    /// Each later holder of the lock gets a higher number. A system that refuses numbers below the
    /// highest that it has seen is safe from earlier holders.
    public let fencingToken: Int64

    let key: Bytes
    let lease: Lease

    /// Changes the value that `leader(of:)` and `leaders(of:)` show.
    public func proclaim(_ value: some Sequence<UInt8>) async throws(EmbeddedStoreError) {
        try await store.put(key, value, lease: lease)
    }
}

/// The claims on one lock, in the form that etcd's clients use: each is a key `NAME/LEASE` on that
/// lease, and the one with the lowest create revision holds the lock.
struct LockQueue: Sendable {
    let store: StoreHandle
    let prefix: Bytes

    init(_ name: some KeyConvertible, in store: StoreHandle) {
        // A stale read could miss an older claim.
        var linearizable: StoreHandle = store
        linearizable.readsLocally = false
        (self.store, prefix) = (linearizable, name.keyBytes + "/".utf8)
    }

    /// Joins the queue, and returns once all older claims are gone.
    func acquire(_ lease: Lease, value: Bytes, waits: Bool) async throws -> HeldLock {
        let key: Bytes = prefix + String(lease.id, radix: 16).utf8
        let created: Int64 = try await store.untilAvailable { () throws(EmbeddedStoreError) in
            try await enter(key, value, lease)
        }
        while let older = try await newestClaim(before: created) {
            guard waits else { throw EmbeddedStoreError(.locked, "another process has the lock") }
            try await waitForChange(of: older.key, after: older.seenAt)
        }
        let own: Entry? = try await store.untilAvailable { () throws(EmbeddedStoreError) in
            try await store.get(key)
        }
        guard own?.createRevision == created else { throw EmbeddedStoreError.lockLost }
        var fenced: StoreHandle = store
        fenced.fences.append(Compare(.key(key), .equal, .createRevision(created)))
        return HeldLock(store: fenced, fencingToken: created, key: key, lease: lease)
    }

    /// Returns once the lock's key is gone, or the task is cancelled.
    func waitForLoss(of lock: HeldLock) async throws {
        for try await update in store.listAndWatch(.key(lock.key)) {
            let own: Entry? =
                switch update {
                case .list(let entries, _): entries.first
                case .changes(let revision): revision.changes.last?.current
                }
            guard own?.createRevision == lock.fencingToken else { return }
        }
    }

    func oldestClaim() async throws(EmbeddedStoreError) -> Entry? {
        try await store.read(claims(.ascending)).keyValues.first.map(Entry.init)
    }

    /// Returns the key's create revision. A repeated call finds the key of the first.
    private func enter(
        _ key: Bytes, _ value: Bytes, _ lease: Lease
    ) async throws(EmbeddedStoreError) -> Int64 {
        let request = TransactionRequest(
            compares: [Compare(.key(key), .equal, .createRevision(0))],
            success: [.put(PutRequest(key: key, value: value, lease: lease.id))],
            failure: [.range(RangeRequest(.key(key)))])
        let response: TransactionResponse
        do { response = try await store.write(request) } catch {
            throw error.code == .leaseNotFound ? .lockLost : error
        }
        guard case .range(let found)? = response.responses.first, let own = found.keyValues.first
        else { return response.revision }
        return own.createRevision
    }

    private func newestClaim(before created: Int64) async throws -> (key: Bytes, seenAt: Int64)? {
        var request: RangeRequest = claims(.descending)
        request.maxCreateRevision = created - 1
        let response: RangeResponse = try await store.untilAvailable {
            () throws(EmbeddedStoreError) in
            try await store.read(request)
        }
        guard let claim: KeyValue = response.keyValues.first else { return nil }
        guard claim.lease != 0 else {
            let key: String = Entry(claim).key.debugDescription
            throw EmbeddedStoreError(
                .invalidArgument,
                "the lock would wait for ever behind the key \(key);"
                    + " choose a name with no data below it")
        }
        return (claim.key, response.revision)
    }

    /// Also returns if the changes are compacted, because the caller looks again anyway.
    private func waitForChange(of key: Bytes, after revision: Int64) async throws {
        do throws(EmbeddedStoreError) {
            _ = try await store.watch(.key(key), after: revision).makeAsyncIterator().next()
        } catch {
            guard error.code == .compacted else { throw error }
        }
    }

    private func claims(_ order: RangeRequest.SortOrder) -> RangeRequest {
        var request = RangeRequest(.prefix(prefix), limit: 1)
        (request.sortOrder, request.sortTarget) = (order, .create)
        return request
    }
}

extension KeyValueStore {
    /// Waits for a lock, runs `body`, and releases the lock. Processes get it in the order in which
    /// they asked, those that use `etcdctl lock` included. The lock uses all keys below `NAME/`.
    ///
    /// If the lock is lost or may be, `body` is cancelled, and this throws `lockLost`.
    ///
    /// - Parameters:
    ///   - seconds: how long the lock outlasts a process that has died or is cut off.
    ///   - waits: false throws `locked` if another process has the lock or waits for it.
    public func withLock<Value: Sendable>(
        _ name: some KeyConvertible, seconds: Int = 10, waits: Bool = true,
        _ body: @escaping @Sendable (HeldLock) async throws -> Value
    ) async throws -> Value {
        try await hold(LockQueue(name, in: handle), value: [], seconds, waits: waits, body)
    }

    func hold<Value: Sendable>(
        _ queue: LockQueue, value: Bytes, _ seconds: Int, waits: Bool,
        _ body: @escaping @Sendable (HeldLock) async throws -> Value
    ) async throws -> Value {
        // Each claim has a lease of its own, so the revocation also stops a write of the claim that
        // has timed out and is still on its way.
        try await session(seconds: seconds, ifLost: .lockLost) { lease in
            let lock: HeldLock = try await queue.acquire(lease, value: value, waits: waits)
            return try await queue.store.race(
                { try await body(lock) }, whileHolding: { try await queue.waitForLoss(of: lock) },
                else: .lockLost
            ).get()
        }
    }
}
