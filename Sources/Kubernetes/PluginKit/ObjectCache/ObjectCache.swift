public import Basics
public import Logging
public import Objects
public import Store

/// A process's indexed copy of the objects that it uses. See docs/internals/object-cache.md.
///
/// A kind is loaded on first use and dropped when unused. The cache's tasks end with it.
public final class ObjectCache: Sendable {
    public enum Scope: Sendable {
        /// One store watch: all kinds are at one revision, and commits arrive whole.
        case registry
        /// A store watch for each kind, as the node gate requires.
        case perKind
    }

    public enum Freshness: Sendable {
        /// Whatever the cache holds.
        case cached
        /// Includes every write that the local replica has applied; `current` on a remote store.
        case local
        /// Includes every write that completed before the call.
        case current
    }

    public struct Limits: Sendable {
        /// A watch with more than this queued continues from the store's history.
        public var watchBytes: Int = 1 << 20
        /// A subscription with more than this queued continues from a snapshot.
        public var subscriptionBytes: Int = 64 << 20
        /// A decoded document is released when unread for a whole interval.
        public var sweepMilliseconds: UInt64 = 15_000
        /// For documents, an interval also ends when new ones take about this much memory.
        public var sweepBytes: Int = 16 << 20
        /// After this many values of a kind, further ones are kept as deltas.
        public var packingThreshold: Int = 32
        /// Intervals after which an unused kind is dropped.
        public var idleSweeps: Int = 20

        public init() {}
    }

    private struct Running: Sendable {
        let feed: Feed
        let task: Task<Void, Never>?
    }

    public let store: any Store
    /// Set for a driven cache.
    package let simulation: SimulatedInputs?
    private let scope: Scope
    private let namesOnly: [ResourceKind]
    private let limits: Limits
    private let log: Logger
    private let feeds: Locked<[ResourceKind?: Running]> = Locked([:])

    /// The values of the kinds in `namesOnly` are not kept.
    public init(
        store: any Store, scope: Scope = .registry, namesOnly: [ResourceKind] = [],
        limits: Limits = Limits(), log: Logger = .silent
    ) {
        self.store = store
        self.scope = scope
        self.namesOnly = namesOnly
        self.limits = limits
        self.log = log
        simulation = nil
    }

    /// A cache that its owner drives, with `install` and `apply`.
    package init(store: any Store, simulation: SimulatedInputs) {
        self.store = store
        self.simulation = simulation
        (scope, namesOnly, limits, log) = (.registry, [], Limits(), .silent)
    }

    deinit {
        for running in feeds.withLock({ $0 }).values { running.task?.cancel() }
    }

    public func object(
        _ kind: ResourceKind, namespace: String, name: String, _ freshness: Freshness = .cached
    ) async throws(StoreError) -> CachedObject? {
        let key: Bytes = kind.key(namespace: namespace, name: name)
        let target: Int64 = try await revision(freshness, kind)
        let find: @Sendable (CachedKind, Int64) -> CachedObject? = { cached, _ in cached.table[key]
        }
        // Only a large object makes the cache hold the data of all the others.
        let found: CachedObject? = try await feed(kind).read(
            kind, atLeast: target, needsData: false, find)
        guard found?.omitsData == true else { return found }
        return try await feed(kind).read(kind, atLeast: target, find)
    }

    public func list(
        _ selector: ObjectSelector, _ freshness: Freshness = .cached
    ) async throws(StoreError) -> CachedList {
        try await list(selector, freshness, needsData: true)
    }

    /// Without `needsData`, the selector and the caller may get objects that omit their data.
    package func list(
        _ selector: ObjectSelector, _ freshness: Freshness, needsData: Bool
    ) async throws(StoreError) -> CachedList {
        let kind: ResourceKind = selector.kind
        let target: Int64 = try await revision(freshness, kind)
        var list: CachedList = try await feed(kind).read(
            kind, atLeast: target, needsData: needsData
        ) { cached, at in
            if cached.table.count == 0 { return CachedList(objects: [], revision: at) }
            var smallest: (index: ObjectIndex, key: String, count: Int)?
            for (index, key) in selector.buckets {
                cached.table.register(index)
                let count: Int = cached.table.count(index, key)
                if count < smallest?.count ?? Int.max { smallest = (index, key, count) }
            }
            let found: [CachedObject]? = smallest.map { cached.table.find($0.index, $0.key) }
            return CachedList(objects: found ?? cached.table.objects, revision: at)
        }
        if list.objects.isEmpty { return list }
        if !selector.isEverything { list.objects.removeAll { !selector.matches($0) } }
        return list.sorted()
    }

    /// Builds the index on first use.
    public func list(
        _ kind: ResourceKind, index: ObjectIndex, key: String, _ freshness: Freshness = .cached
    ) async throws(StoreError) -> CachedList {
        let target: Int64 = try await revision(freshness, kind)
        let list: CachedList = try await feed(kind).read(kind, atLeast: target) { cached, at in
            cached.table.register(index)
            return CachedList(objects: cached.table.find(index, key), revision: at)
        }
        return list.sorted()
    }

    /// Waits until the kinds are loaded and fresh.
    public func synchronize(
        _ kinds: [ResourceKind], _ freshness: Freshness = .cached
    ) async throws(StoreError) {
        guard let first: ResourceKind = kinds.first else { return }
        let target: Int64 = try await revision(freshness, first)
        for kind in kinds {
            try await feed(kind).read(kind, atLeast: target, needsData: false) { _, _ in }
        }
    }

    /// A number that grows whenever an object of these kinds changes; nil until all are loaded.
    /// To memoize a result, read it before the objects.
    public func version(of kinds: [ResourceKind]) -> UInt64? {
        if scope == .registry, let first: ResourceKind = kinds.first {
            return feed(first).withState { $0.version(of: kinds) }
        }
        var sum: UInt64 = 0
        for kind in kinds {
            let version: UInt64 = feed(kind).withState { $0.use(kind, needsData: false).version }
            guard version > 0 else { return nil }
            sum &+= version
        }
        return sum
    }

    /// The number of objects held.
    public var count: Int {
        var sum: Int = 0
        for running in feeds.withLock({ $0 }).values {
            sum += running.feed.withState { state -> Int in
                state.kinds.values.reduce(0) { $0 + $1.table.count }
            }
        }
        return sum
    }

    /// At least the number of decoded documents held.
    package var decodedCount: Int {
        feeds.withLock { $0 }.values.reduce(0) { $0 + $1.feed.documents.count }
    }

    @inline(__always) private func revision(
        _ freshness: Freshness, _ kind: ResourceKind
    ) async throws(StoreError) -> Int64 {
        if freshness == .cached || simulation != nil { return 0 }
        if freshness == .local, let newest: Int64 = store.newestRevision { return newest }
        // No object has the bare prefix as its key, so this reads only the revision.
        let start: Bytes = kind.prefix().start
        let range = KeyRange(start: start, end: .before(start + [0]))
        return try await store.range(RangeRequest(range)).revision
    }

    func feed(_ kind: ResourceKind) -> Feed {
        let key: ResourceKind? = scope == .perKind ? kind : nil
        return feeds.withLock { feeds in
            if key == nil, let only: Running = feeds.values.first { return only.feed }
            if let running: Running = feeds[key] { return running.feed }
            let feed = Feed(
                store: store, range: key?.prefix() ?? .prefix(Bytes("/registry/".utf8)),
                namesOnly: namesOnly, limits: limits, log: log)
            if simulation != nil { feed.withState { $0.isDriven = true } }
            feeds[key] = Running(
                feed: feed, task: simulation == nil ? Task { await feed.run() } : nil)
            return feed
        }
    }
}
