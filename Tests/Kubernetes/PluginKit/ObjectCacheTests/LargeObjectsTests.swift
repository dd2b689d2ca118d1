import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Store
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct LargeObjectsTests {
    private func change(_ store: UnreliableStore, _ random: inout SeededRandom) async throws {
        for step in 0..<30 {
            let kind: ResourceKind = step == 29 || random.chance(2, in: 3) ? .secret : .configMap
            let name = String(repeating: "a", count: 1 + random.below(8))
            let key: Bytes = kind.key(namespace: "n", name: name)
            let groups: Int = step == 29 || random.chance(2, in: 3) ? 17_000 : 1
            let data = String(repeating: "AAAA", count: groups + random.below(100))
            let json: JSON = ["metadata": ["name": .string(name)], "data": ["k": .string(data)]]
            let mutation: CommitRequest.Mutation =
                step < 29 && random.chance(1, in: 4)
                ? .delete(key: key) : .put(key: key, value: StoredValue.encode(json), lease: 0)
            _ = try await store.commit(CommitRequest(mutations: [mutation]))
        }
    }

    /// Compares the cache's Secrets with the store's. Returns the bytes that the cache has read.
    private func check(_ cache: ObjectCache, _ store: UnreliableStore, omits: Bool = true)
        async throws -> UInt64
    {
        let before: UInt64 = store.readBytes.value
        let list = try await cache.list(ObjectSelector(.secret), .current, needsData: false)
        let stored = try await store.inner.range(RangeRequest(ResourceKind.secret.prefix()))
        #expect(list.objects.map(\.key) == stored.keyValues.map(\.key))
        for (object, keyValue) in zip(list.objects, stored.keyValues) {
            let isCopy: Bool = object.isCopy(of: keyValue)
            #expect(isCopy && object.omitsData == (omits && object.valueBytes > 65_536))
        }
        return store.readBytes.value - before
    }

    @Test(arguments: UInt64(0)..<8)
    func `A load reads no large value that the cache has seen`(seed: UInt64) async throws {
        let store = try UnreliableStore()
        defer { store.inner.close() }
        var random = SeededRandom(seed: seed)
        let cache = ObjectCache(store: store)
        try await cache.synchronize([.pod], .current)
        try await change(store, &random)
        try await cache.synchronize([.pod], .current)
        #expect(try await check(cache, store) < 65_536)
        #expect(try await check(ObjectCache(store: store), store) > 65_536)
        try await change(store, &random)
        #expect(try await check(cache, store) == 0)
    }

    @Test func `What was seen is forgotten when the store is restored`() async throws {
        let (store, other) = (try UnreliableStore(), try UnreliableStore())
        defer { store.inner.close() }
        var random = SeededRandom(seed: 8)
        let cache = ObjectCache(store: store)
        try await cache.synchronize([.pod], .current)
        try await change(store, &random)
        try await cache.synchronize([.pod], .current)
        for _ in 0..<2 { try await change(other, &random) }
        store.restore(other)
        try await cache.synchronize([.pod], .current)
        #expect(try await check(cache, store) > 65_536)
    }

    @Test func `The cache of a remote store holds whole values`() async throws {
        let store = try UnreliableStore(isOldEtcd: true)
        defer { store.inner.close() }
        var random = SeededRandom(seed: 9)
        try await change(store, &random)
        #expect(try await check(ObjectCache(store: store), store, omits: false) > 65_536)
    }
}
