import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Store
import TestSupport

/// A store whose watches can be broken, and which can pose as an etcd without progress reports.
final class UnreliableStore: Store {
    private final class Watch: WatchStream {
        let inner: any WatchStream
        let reportsProgress: Bool

        init(_ inner: any WatchStream, reportsProgress: Bool) {
            self.inner = inner
            self.reportsProgress = reportsProgress
        }

        func next(bytesMax: Int, _ done: @escaping Completion<WatchBatch>) {
            inner.next(bytesMax: bytesMax, done)
        }
        func requestProgress() { if reportsProgress { inner.requestProgress() } }
        func cancel() { inner.cancel() }
    }

    var inner: KeyspaceStore { current.withLock { $0 } }
    private let current: Locked<KeyspaceStore>
    /// Of the values that ranges have returned.
    let readBytes = Counter()
    private let isOldEtcd: Bool
    private let feeds = Locked<[any WatchStream]>([])

    init(isOldEtcd: Bool = false) throws {
        current = Locked(try KeyspaceStore())
        self.isOldEtcd = isOldEtcd
    }

    /// Ends the watches that feed caches.
    func breakFeeds() { for feed in feeds.withLock({ $0 }) { feed.cancel() } }

    var feedCount: Int { feeds.withLock { $0.count } }

    /// Continues on another store, as after a restore.
    func restore(_ other: UnreliableStore) {
        let old = inner
        current.withLock { $0 = other.inner }
        breakFeeds()
        old.close()
    }

    var newestRevision: Int64? { isOldEtcd ? nil : inner.newestRevision }

    func watch(_ request: WatchRequest) -> any WatchStream {
        let watch = Watch(inner.watch(request), reportsProgress: !isOldEtcd)
        if !request.wantsPrevious { feeds.withLock { $0.append(watch) } }
        return watch
    }
    func range(_ request: RangeRequest, _ done: @escaping Completion<RangeResponse>) {
        inner.range(request) { [self] result in
            let found: [KeyValue] = (try? result.get().keyValues) ?? []
            readBytes.add(found.reduce(0) { $0 + $1.value.count })
            done(result)
        }
    }
    func transaction(
        _ request: TransactionRequest, _ done: @escaping Completion<TransactionResponse>
    ) { inner.transaction(request, done) }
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

/// Seeded writes, and a plain record of them to compare the cache with.
struct Workload {
    var random: SeededRandom
    var objects: [Bytes: Object] = [:]
    var history: [(revision: Int64, old: Object?, new: Object?)] = []

    init(seed: UInt64) { random = SeededRandom(seed: seed) }

    mutating func pick<Value>(_ values: Value...) -> Value {
        values[Int(random.next() % UInt64(values.count))]
    }

    /// Text and nesting that would mislead a scanner.
    mutating func noise(depth: Int = 0) -> JSON {
        let text: String = pick("\\", "\"", "\\\"", "}],", "\"uid\":\"x\"", "é\n", "", "{[")
        switch depth > 2 ? 0 : pick(0, 1, 2, 3) {
        case 0: return .string(text)
        case 1: return pick(JSON.null, -1.5, true, [], [:])
        case 2: return [noise(depth: depth + 1), noise(depth: depth + 1)]
        default: return [text: noise(depth: depth + 1), "nodeName": "decoy", "fieldsV1": 1]
        }
    }

    mutating func object() -> Object {
        var metadata: JSON = ["annotations": noise()]
        let entry: JSON = ["manager": noise(), "fieldsV1": noise()]
        let fields: JSON = [entry, noise(), entry]
        metadata["managedFields"] = pick(nil, noise(), fields)
        metadata["name"] = pick("a", "a-b", "b", "c")
        metadata["namespace"] = pick("x", "x-y")
        metadata["uid"] = .string(String(random.next()))
        metadata["labels"] = pick(nil, ["app": "web"], ["app": "db", "tier": ""])
        metadata["ownerReferences"] = pick(nil, [["uid": "1"], ["uid": "2", "controller": true]])
        var spec: JSON = ["containers": noise()]
        spec["nodeName"] = pick(nil, "n1", "n2")
        return Object(
            kind: pick(.pod, .pod, .service),
            json: ["status": noise(), "metadata": metadata, "spec": spec])
    }

    mutating func selector() throws -> ObjectSelector {
        let labels: String = pick("", "", "app=web", "app!=web", "tier=", "app in (web,db),!tier")
        return ObjectSelector(
            .pod, namespace: pick(nil, "x"), name: pick(nil, nil, nil, "a"),
            node: pick(nil, nil, "n1", ""), labels: try LabelSelector(parsing: labels))
    }

    /// One commit of up to three objects, sometimes followed by a key outside the registry.
    mutating func write(to store: UnreliableStore) async throws {
        var mutations: [CommitRequest.Mutation] = []
        var written: Set<Bytes> = []
        for _ in 0..<pick(1, 3) {
            var new = object()
            guard written.insert(new.key).inserted else { continue }
            new.revision = store.inner.revision + Int64(written.count)
            let old = objects[new.key]
            let deletes = old != nil && pick(true, false, false)
            objects[new.key] = deletes ? nil : new
            history.append((new.revision, old, objects[new.key]))
            mutations.append(
                deletes
                    ? .delete(key: new.key)
                    : .put(key: new.key, value: new.encodeStored(), lease: 0))
        }
        _ = try await store.commit(CommitRequest(mutations: mutations))
        if pick(true, false, false) {
            _ = try await store.commit(
                CommitRequest(mutations: [.put(key: [1], value: [], lease: 0)]))
        }
    }

    func select(_ object: Object?, _ selector: ObjectSelector) -> Object? {
        guard let object, object.kind == selector.kind,
            [nil, object.namespace].contains(selector.namespace),
            [nil, object.name].contains(selector.name),
            [nil, object.spec["nodeName"]?.stringValue ?? ""].contains(selector.node),
            selector.labels.matches(object: object.json)
        else { return nil }
        return object
    }

    func list(_ selector: ObjectSelector) -> [Object] {
        objects.keys.sorted(by: isOrderedBefore).compactMap { select(objects[$0], selector) }
    }

    func events(_ selector: ObjectSelector, after revision: Int64) -> [[Object?]] {
        history.filter { $0.revision > revision }
            .map { [select($0.old, selector), select($0.new, selector)] }
            .filter { $0 != [nil, nil] }
    }
}
