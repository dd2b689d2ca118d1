import Basics
import Kinds
import Objects
public import Store

/// A store that encrypts Secrets in commits, and decrypts them in ranges and watches.
///
/// A value that no key opens is passed on sealed, and its reader reports it. Transactions are
/// passed on as they are: objects are written only by commits.
public final class EncryptingStore: Store {
    private final class Watch: WatchStream {
        private let inner: any WatchStream
        private let owner: EncryptingStore

        init(_ inner: any WatchStream, _ owner: EncryptingStore) {
            self.inner = inner
            self.owner = owner
        }

        func next(bytesMax: Int, _ done: @escaping Completion<WatchBatch>) {
            inner.next(bytesMax: bytesMax) { [owner] result in
                guard case .success(var batch) = result else { return done(result) }
                for (index, event) in batch.events.enumerated() {
                    batch.events[index].keyValue = owner.opened(event.keyValue)
                    batch.events[index].previous = event.previous.map(owner.opened)
                }
                done(.success(batch))
            }
        }

        func requestProgress() { inner.requestProgress() }
        func cancel() { inner.cancel() }
    }

    private let store: any Store
    private let keys: SecretKeys
    private let prefix: Bytes = ResourceKind.secret.prefix().start

    public init(_ store: any Store, keys: SecretKeys) {
        self.store = store
        self.keys = keys
    }

    /// Whether encryption has been in use. Secrets are encrypted in key order, so the first tells.
    public static func wasUsed(on store: any Store) async -> Bool {
        var request = RangeRequest(ResourceKind.secret.prefix(), limit: 1)
        request.isSerializable = true
        guard let first = try? await store.range(request).keyValues.first else { return false }
        return (try? StoredValue(first.value))?.isSealed == true
    }

    /// Encrypts with the first key every Secret that is in plain text or under another key.
    public func encryptExisting() async throws(StoreError) -> (rewritten: Int, unreadable: Int) {
        var pages = RangePages(RangeRequest(.prefix(prefix)), isPinned: false)
        var counts = (rewritten: 0, unreadable: 0)
        while var request: RangeRequest = pages.request {
            // A page is one commit, which starts again if any of its Secrets has changed.
            request.limit = min(request.limit, 16)
            let page: RangeResponse = try await store.range(request)
            var batch = CommitRequest(mutations: [])
            var unreadable = 0
            for found in page.keyValues {
                guard let stored = try? StoredValue(found.value), !keys.isCurrent(stored) else {
                    continue
                }
                guard
                    let plain = stored.isSealed
                        ? keys.open(found.value, at: found.key) : found.value
                else {
                    unreadable += 1
                    continue
                }
                batch.guards.append(.modRevision(key: found.key, equals: found.modRevision))
                batch.mutations.append(.put(key: found.key, value: plain, lease: found.lease))
            }
            if !batch.mutations.isEmpty, case .guardFailed = try await commit(batch) { continue }
            counts = (counts.rewritten + batch.mutations.count, counts.unreadable + unreadable)
            pages.advance(past: page)
        }
        return counts
    }

    private func opened(_ keyValue: KeyValue) -> KeyValue {
        guard keyValue.key.hasPrefix(prefix) else { return keyValue }
        var plain: KeyValue = keyValue
        plain.value = keys.open(keyValue.value, at: keyValue.key) ?? keyValue.value
        return plain
    }

    public func range(_ request: RangeRequest, _ done: @escaping Completion<RangeResponse>) {
        store.range(request) { result in
            guard case .success(var response) = result else { return done(result) }
            response.keyValues = response.keyValues.map(self.opened)
            done(.success(response))
        }
    }

    public func commit(_ request: CommitRequest, _ done: @escaping Completion<CommitResponse>) {
        var sealed: CommitRequest = request
        for (index, mutation) in request.mutations.enumerated() {
            guard case .put(let key, let value, let lease) = mutation, key.hasPrefix(prefix) else {
                continue
            }
            guard let box = keys.seal(value, at: key) else {
                return done(.failure(StoreError(.invalid, "cannot encrypt \(key.readable)")))
            }
            sealed.mutations[index] = .put(key: key, value: box, lease: lease)
        }
        store.commit(sealed, done)
    }

    public func watch(_ request: WatchRequest) -> any WatchStream {
        Watch(store.watch(request), self)
    }

    // MARK: Passed on unchanged

    public var commitsWhole: Bool { store.commitsWhole }
    public var newestRevision: Int64? { store.newestRevision }
    public var newestTerm: UInt64? { store.newestTerm }

    public func transaction(
        _ request: TransactionRequest, _ done: @escaping Completion<TransactionResponse>
    ) {
        store.transaction(request, done)
    }
    public func compact(to revision: Int64, _ done: @escaping Completion<Int64>) {
        store.compact(to: revision, done)
    }
    public func whenRemoved(to revision: Int64, _ done: @escaping Completion<Void>) {
        store.whenRemoved(to: revision, done)
    }
    public func leaseGrant(id: Int64, ttlSeconds: Int64, _ done: @escaping Completion<LeaseStatus>)
    {
        store.leaseGrant(id: id, ttlSeconds: ttlSeconds, done)
    }
    public func leaseRevoke(id: Int64, _ done: @escaping Completion<Int64>) {
        store.leaseRevoke(id: id, done)
    }
    public func leaseKeepAlive(id: Int64, _ done: @escaping Completion<LeaseStatus>) {
        store.leaseKeepAlive(id: id, done)
    }
    public func leaseTimeToLive(id: Int64, keys: Bool, _ done: @escaping Completion<LeaseStatus>) {
        store.leaseTimeToLive(id: id, keys: keys, done)
    }
    public func leases(_ done: @escaping Completion<[Int64]>) { store.leases(done) }
    public func status(_ done: @escaping Completion<StoreStatus>) { store.status(done) }
    public func changeAlarm(_ change: AlarmChange, _ done: @escaping Completion<Void>) {
        store.changeAlarm(change, done)
    }
}
