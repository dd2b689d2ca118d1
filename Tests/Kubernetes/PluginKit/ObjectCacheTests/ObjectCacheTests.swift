import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Store
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct ObjectCacheTests {
    private func until(_ condition: () -> Bool) async throws {
        while !condition() { try await Task.sleep(for: .milliseconds(2)) }
    }

    private func drain(_ watch: CacheWatch) async throws -> [CacheEvent] {
        watch.requestProgress()
        var events: [CacheEvent] = []
        while case let batch = try await watch.next(), !batch.events.isEmpty {
            events += batch.events
        }
        return events
    }

    @Test func scannedFieldsEqualParsedOnes() {
        var workload = Workload(seed: 1)
        for _ in 0..<500 {
            let plain = workload.object()
            let stored = KeyValue(
                key: plain.key, value: plain.encodeStored(), createRevision: 0, modRevision: 0,
                version: 1)
            let cached = CachedObject(stored, kind: plain.kind)
            #expect(cached.object?.encodeStored() == stored.value)
            #expect(cached.name == plain.name && cached.namespace == plain.namespace)
            #expect(cached.uid == plain.uid)
            #expect(cached.labels == plain.metadata["labels"])
            #expect(cached.ownerUIDs == plain.ownerReferences.map(\.uid))
            #expect(cached.controllerUID == plain.controllerOwner?.uid)
            let node = plain.kind == .pod ? plain.spec["nodeName"]?.stringValue : nil
            #expect(cached.nodeName == node ?? "")
        }
    }

    @Test(arguments: 0..<8) func listsEqualThePlainOnes(seed: Int) async throws {
        let store = try UnreliableStore(isOldEtcd: seed % 2 == 1)
        defer { store.inner.close() }
        let cache = ObjectCache(store: store, scope: seed < 4 ? .registry : .perKind)
        var workload = Workload(seed: UInt64(seed))
        for step in 1...50 {
            try await workload.write(to: store)
            if step % 17 == 0 { store.breakFeeds() }
            if step % 10 == 0 { _ = try await store.compact(to: store.inner.revision) }
            let selector = step % 20 == 0 ? ObjectSelector(.service) : try workload.selector()
            let list = try await cache.list(selector, workload.pick(.local, .current))
            #expect(list.objects.map(\.object) == workload.list(selector))
            let owned = try await cache.list(.pod, index: .owner, key: "1", .current)
            let plain = workload.list(ObjectSelector(.pod)).filter { !$0.ownerReferences.isEmpty }
            #expect(owned.objects.map(\.object) == plain)
        }
    }

    /// Watches start in the past, fall behind, overflow and lose their feed.
    @Test(arguments: 0..<9) func watchesEqualThePlainOnes(seed: Int) async throws {
        let store = try UnreliableStore()
        defer { store.inner.close() }
        var limits = ObjectCache.Limits()
        limits.watchBytes = [0, 1000, 1 << 20][seed % 3]
        let cache = ObjectCache(store: store, limits: limits)
        var workload = Workload(seed: UInt64(seed))
        var watches: [(selector: ObjectSelector, start: Int64, watch: CacheWatch)] = []
        var seen: [Int: [CacheEvent]] = [:]
        for step in 1...80 {
            try await workload.write(to: store)
            if step % 30 == 0 { store.breakFeeds() }
            if step % 10 == 0 { try await cache.synchronize([.pod], .current) }
            if step % 4 == 0 {
                let selector = try workload.selector()
                let start = max(1, store.inner.revision - workload.pick(0, 1, 20, -3))
                watches.append((selector, start, cache.watch(selector, after: start)))
            }
            for index in watches.indices where workload.random.next() % 8 == 0 {
                seen[index, default: []] += try await drain(watches[index].watch)
            }
        }
        for (index, one) in watches.enumerated() {
            let events = seen[index, default: []] + (try await drain(one.watch))
            let states = events.map { [$0.old?.object, $0.new?.object] }
            #expect(states == workload.events(one.selector, after: one.start))
        }
        #expect(watches.contains { $0.watch.isShared })
    }

    @Test func watchesShareOneDecodedEvent() async throws {
        let store = try UnreliableStore()
        defer { store.inner.close() }
        let cache = ObjectCache(store: store)
        let start = try await cache.list(ObjectSelector(.pod)).revision
        let version = try #require(cache.version(of: [.pod]))
        let watches = (0..<2).map { _ in cache.watch(ObjectSelector(.pod), after: start) }
        for watch in watches { #expect(try await drain(watch).isEmpty) }
        var workload = Workload(seed: 3)
        for _ in 0..<5 { try await workload.write(to: store) }
        let first = try #require(try await watches[0].next().events.first?.new)
        #expect(try await watches[1].next().events.first?.new === first)
        #expect(try #require(cache.version(of: [.pod])) > version)
    }

    @Test(arguments: 0..<4) func aFollowerSeesEveryDifference(seed: Int) async throws {
        let store = try UnreliableStore()
        defer { store.inner.close() }
        var limits = ObjectCache.Limits()
        if seed % 2 == 0 { limits.subscriptionBytes = 0 }
        let cache = ObjectCache(
            store: store, scope: seed < 2 ? .registry : .perKind, limits: limits)
        let mirror = Locked<[Bytes: Object]>([:])
        let follower = Task {
            await ViewFollower(cache: cache, kinds: [.pod, .service]).run { view, changes in
                for change in changes {
                    #expect(mirror.withLock { $0[change.latest.key] } == change.old)
                    mirror.withLock { $0[change.latest.key] = change.new }
                }
                let held = Set(view.all(.pod) + view.all(.service))
                #expect(held == Set(mirror.withLock { $0 }.values))
            }
        }
        var workload = Workload(seed: UInt64(seed))
        for step in 1...100 {
            try await workload.write(to: store)
            if step % 33 == 0 { store.breakFeeds() }
            if step % 20 == 0 { try await until { mirror.withLock { $0 } == workload.objects } }
        }
        follower.cancel()
        await follower.value
        #expect(cache.count == 0)
    }

    @Test func aFollowerStartsOverOnARestoredStore() async throws {
        let (store, older) = (try UnreliableStore(), try UnreliableStore())
        defer { store.inner.close() }
        var (lost, restored) = (Workload(seed: 1), Workload(seed: 2))
        for _ in 0..<60 { try await lost.write(to: store) }
        for _ in 0..<10 { try await restored.write(to: older) }
        let cache = ObjectCache(store: store, scope: .perKind)
        let mirror = Locked<[Bytes: Object]>([:])
        let follower = Task {
            await ViewFollower(cache: cache, kinds: [.pod, .service]).run { _, changes in
                for change in changes { mirror.withLock { $0[change.latest.key] = change.new } }
            }
        }
        defer { follower.cancel() }
        try await until { mirror.withLock { $0 } == lost.objects && store.feedCount == 2 }
        store.restore(older)
        for _ in 0..<10 { try await restored.write(to: store) }
        try await until { mirror.withLock { $0 } == restored.objects }
    }

    @Test func anUnusedKindIsDroppedAndLoadedAgain() async throws {
        let store = try UnreliableStore()
        defer { store.inner.close() }
        var limits = ObjectCache.Limits()
        limits.sweepMilliseconds = 5
        let cache = ObjectCache(store: store, limits: limits)
        var workload = Workload(seed: 5)
        for _ in 0..<2 {
            for _ in 0..<5 { try await workload.write(to: store) }
            let list = try await cache.list(ObjectSelector(.pod), .current)
            try await until { cache.count == 0 }
            #expect(list.objects.map(\.object) == workload.list(ObjectSelector(.pod)))
        }
    }

    @Test func aReaderLearnsWhyAKindDoesNotLoad() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        store.readRefusal = .noLeader
        let cache = ObjectCache(store: store)
        await #expect(throws: StoreError.noLeader) { try await cache.synchronize([.pod]) }
        store.readRefusal = nil
        try await until { cache.version(of: [.pod]) != nil }
    }
}
