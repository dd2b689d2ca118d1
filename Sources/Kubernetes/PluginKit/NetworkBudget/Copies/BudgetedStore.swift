import Basics
import Documents
import GatewayKinds
import Kinds
import ObjectCache
import Objects
package import Store

/// The store as the network process sees it: objects are trimmed, and those of a namespace are
/// left out as far as they do not fit into the memory budget. See docs/internals/network.md.
///
/// It answers the list of a kind in one page. Each kind can have one list and watch at a time, and
/// that watch ends when a new list would show more.
package final class BudgetedStore: Store {
    private struct Reader {
        /// Counts the lists of the kind.
        var list: Int = 0
        /// A tenant must not keep the process listing.
        var nextList: MonotonicTime = .now()
        var watch: (any WatchStream)?
    }

    private let remote: any Store
    private let trimmer: ObjectTrimmer
    private let memory: SharedBudget
    /// Its lock is taken before that of the ledger.
    private let readers: Locked<[ResourceKind: Reader]> = Locked([:])

    package init(_ remote: any Store, trimmer: ObjectTrimmer, memory: SharedBudget) {
        self.remote = remote
        self.trimmer = trimmer
        self.memory = memory
    }

    // MARK: Reading

    package func range(_ request: RangeRequest, _ done: @escaping Completion<RangeResponse>) {
        guard !request.keysOnly, !request.countOnly, let kind = Self.kind(of: request.range) else {
            return remote.range(request, done)
        }
        Task {
            do throws(StoreError) {
                done(.success(try await list(request, of: kind)))
            } catch {
                done(.failure(error))
            }
        }
    }

    package func watch(_ request: WatchRequest) -> any WatchStream {
        let watch: any WatchStream = remote.watch(request)
        guard let kind = Self.kind(of: request.range) else { return watch }
        var list: Int?
        if Self.isCharged(kind, request.range) {
            list = readers.withLock { readers in
                readers[kind, default: Reader()].watch = watch
                return readers[kind]?.list
            }
        }
        return BudgetedWatch(
            watch, of: self, kind: kind, list: list, after: max(0, request.startRevision - 1))
    }

    /// Nil for all but a whole kind and a single Secret or ConfigMap.
    private static func kind(of range: KeyRange) -> ResourceKind? {
        if range.end == .single {
            let kind: ResourceKind? = ResourceKind.parse(key: range.start)?.kind
            return kind == .secret || kind == .configMap ? kind : nil
        }
        return (Kinds.all + GatewayAPI.kinds).first { $0.prefix() == range }
    }

    /// Single objects are charged by their readers, and tenants cannot make cluster-scoped ones.
    private static func isCharged(_ kind: ResourceKind, _ range: KeyRange) -> Bool {
        kind.isNamespaced && range.end != .single
    }

    private func list(_ request: RangeRequest, of kind: ResourceKind) async throws(StoreError)
        -> RangeResponse
    {
        let started: MonotonicTime = .now()
        var number: Int?
        var revision: Int64?
        var kept: [BytesKey: KeyValue] = [:]
        var pages = RangePages(request)
        while let page: RangeResponse = try await pages.next(from: remote) {
            // The last list stays charged until a server answers.
            if revision == nil, Self.isCharged(kind, request.range) { number = beginList(of: kind) }
            revision = revision ?? page.revision
            let puts: [Event] = page.keyValues.map { Event(kind: .put, keyValue: $0) }
            for event in try admit(puts, kind, list: number) {
                kept[BytesKey(event.keyValue.key)] = event.kind == .put ? event.keyValue : nil
            }
        }
        if number != nil {
            let pause: UInt64 = max(5_000, 10 * MonotonicTime.now().milliseconds(since: started))
            readers.withLock { $0[kind]?.nextList = .now().advanced(milliseconds: pause) }
            memory.copies.withLock { $0.endList(of: kind) }
        }
        let values: [KeyValue] = kept.values.sorted { isOrderedBefore($0.key, $1.key) }
        return RangeResponse(
            revision: revision ?? 0, keyValues: values, more: false, count: Int64(values.count))
    }

    private func beginList(of kind: ResourceKind) -> Int {
        readers.withLock { readers in
            let number: Int = (readers[kind]?.list ?? 0) + 1
            readers[kind] = Reader(list: number)
            memory.copies.withLock { $0.beginList(of: kind) }
            return number
        }
    }

    /// Turns the store's events into the reader's. `list` is nil for objects that are not charged.
    fileprivate func admit(_ events: [Event], _ kind: ResourceKind, list: Int?) throws(StoreError)
        -> [Event]
    {
        guard let list else {
            return events.map { Event(kind: $0.kind, keyValue: trim($0.keyValue, kind).stored) }
        }
        for event in events {
            let (object, stored): (Object?, KeyValue) = trim(event.keyValue, kind)
            let isGuard: Bool = kind == .networkPolicy || object.map(trimmer.guardsRoutes) == true
            try withLedger(kind, list) { ledger in
                if let object, object.key == stored.key {
                    return ledger.put(object, stored, isGuard: isGuard)
                }
                let rest: ArraySlice<UInt8> = stored.key.dropFirst(kind.prefix().start.count)
                let namespace: ArraySlice<UInt8> = rest.prefix { $0 != UInt8(ascii: "/") }
                ledger.delete(stored.key, of: kind, in: String(decoding: namespace, as: UTF8.self))
            }
        }
        let changes: [Event] = try withLedger(kind, list) { $0.takeChanges(of: kind) }
        if !events.isEmpty { wakeReaders(besides: kind) }
        return changes
    }

    private func trim(_ whole: KeyValue, _ kind: ResourceKind) -> (
        object: Object?, stored: KeyValue
    ) {
        guard let json: JSON = (try? StoredValue(whole.value))?.decodeUnmanaged() else {
            return (nil, whole)
        }
        let object: Object = trimmer.trimmed(
            Object(kind: kind, json: json, revision: whole.modRevision))
        var stored: KeyValue = whole
        // A copy, because the encoder's has room to spare.
        stored.value = object.encodeStored().map { $0 }
        return (object, stored)
    }

    private func withLedger<Value: Sendable>(
        _ kind: ResourceKind, _ list: Int, _ body: @Sendable (inout CopyLedger) -> Value
    ) throws(StoreError) -> Value {
        let value: Value? = readers.withLock { readers -> Value? in
            guard readers[kind]?.list == list else { return nil }
            return memory.copies.withLock { body(&$0) }
        }
        guard let value else { throw StoreError(.unavailable, "another list has begun") }
        return value
    }

    private func wakeReaders(besides own: ResourceKind) {
        for kind in memory.copies.withLock({ $0.kindsWithNews }) where kind != own {
            readers.withLock { $0[kind]?.watch }?.requestProgress()
        }
    }

    fileprivate func isListDue(_ kind: ResourceKind) -> Bool {
        guard let next: MonotonicTime = readers.withLock({ $0[kind]?.nextList }) else {
            return false
        }
        return next <= MonotonicTime.now() && memory.copies.withLock { $0.needsList(kind) }
    }

    // MARK: Writing

    /// The node gate takes the status of an Ingress only within the whole object.
    package func commit(_ request: CommitRequest, _ done: @escaping Completion<CommitResponse>) {
        guard request.mutations.contains(where: { Self.ingress(in: $0) != nil }) else {
            return remote.commit(request, done)
        }
        Task {
            do throws(StoreError) {
                done(.success(try await remote.commit(try await withWholeIngresses(request))))
            } catch {
                done(.failure(error))
            }
        }
    }

    private static func ingress(in mutation: CommitRequest.Mutation) -> (key: Bytes, value: Bytes)?
    {
        guard case .put(let key, let value, _) = mutation,
            key.hasPrefix(ResourceKind.ingress.prefix().start)
        else { return nil }
        return (key, value)
    }

    /// If an Ingress has changed or gone since the plan was made, the commit's guard fails.
    private func withWholeIngresses(_ given: CommitRequest) async throws(StoreError)
        -> CommitRequest
    {
        var request: CommitRequest = given
        for (index, mutation) in given.mutations.enumerated() {
            guard let (key, value) = Self.ingress(in: mutation),
                let stored = try await remote.range(RangeRequest(.key(key))).keyValues.first,
                var whole: Object = try? Object.decode(stored, as: .ingress),
                let planned: JSON = try? StoredValue(value).decode()
            else { continue }
            whole.json["status"] = planned["status"]
            request.mutations[index] = .put(key: key, value: whole.encodeStored(), lease: 0)
        }
        return request
    }

    // MARK: Passed on

    package func transaction(
        _ request: TransactionRequest, _ done: @escaping Completion<TransactionResponse>
    ) {
        remote.transaction(request, done)
    }

    package func compact(to revision: Int64, _ done: @escaping Completion<Int64>) {
        remote.compact(to: revision, done)
    }

    package func leaseGrant(
        id: Int64, ttlSeconds: Int64, _ done: @escaping Completion<LeaseStatus>
    ) {
        remote.leaseGrant(id: id, ttlSeconds: ttlSeconds, done)
    }

    package func leaseRevoke(id: Int64, _ done: @escaping Completion<Int64>) {
        remote.leaseRevoke(id: id, done)
    }

    package func leaseKeepAlive(id: Int64, _ done: @escaping Completion<LeaseStatus>) {
        remote.leaseKeepAlive(id: id, done)
    }

    package func leaseTimeToLive(id: Int64, keys: Bool, _ done: @escaping Completion<LeaseStatus>) {
        remote.leaseTimeToLive(id: id, keys: keys, done)
    }

    package func leases(_ done: @escaping Completion<[Int64]>) { remote.leases(done) }

    package func status(_ done: @escaping Completion<StoreStatus>) { remote.status(done) }
}

/// Also delivers what the objects of other kinds have displaced.
private final class BudgetedWatch: WatchStream {
    private let watch: any WatchStream
    private let store: BudgetedStore
    private let kind: ResourceKind
    private let list: Int?
    private let revision: Locked<Int64>

    init(
        _ watch: any WatchStream, of store: BudgetedStore, kind: ResourceKind, list: Int?,
        after revision: Int64
    ) {
        self.watch = watch
        self.store = store
        self.kind = kind
        self.list = list
        self.revision = Locked(revision)
    }

    /// The store holds the inner watch too, which must not outlive its reader.
    deinit { watch.cancel() }

    func next(bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void) {
        Task {
            do throws(StoreError) {
                done(.success(try await nextBatch(bytesMax: bytesMax)))
            } catch {
                done(.failure(error))
            }
        }
    }

    func requestProgress() { watch.requestProgress() }
    func cancel() { watch.cancel() }

    private func nextBatch(bytesMax: Int) async throws(StoreError) -> WatchBatch {
        let displaced: [Event] = try store.admit([], kind, list: list)
        guard displaced.isEmpty else {
            return WatchBatch(events: displaced, revision: revision.withLock { $0 })
        }
        if list != nil, store.isListDue(kind) {
            throw StoreError(.unavailable, "the memory budget may have room for refused objects")
        }
        let batch: WatchBatch = try await watch.next(bytesMax: bytesMax)
        revision.withLock { $0 = max($0, batch.revision) }
        return WatchBatch(
            events: try store.admit(batch.events, kind, list: list), revision: batch.revision)
    }
}
