import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Store
import TestSupport
import Testing

@Suite struct FamilyTests {
    private func pod(_ number: Int, of workload: Int, isOwned: Bool, ownsKeys: Bool) -> Object {
        let text = String(repeating: "w\(1000 + workload)", count: 300)
        var metadata: JSON = ["name": .string("p\(number)"), "namespace": "n"]
        metadata["labels"] = ["app": .string("a\(workload)")]
        if isOwned {
            metadata["ownerReferences"] = [["uid": .string("o\(workload)"), "controller": true]]
        }
        metadata["managedFields"] = [["fieldsV1": [(ownsKeys ? text : "f:spec"): [:]]]]
        let spec: JSON = ["a": .string(text), "b": .string(String(repeating: "x", count: 1400))]
        return Object(kind: .pod, json: ["metadata": metadata, "spec": spec], revision: 7)
    }

    /// Workloads with keys of their own fit no other template. The others fit each other's badly.
    @Test(arguments: [(true, true), (true, false), (false, true)])
    func anyNumberOfWorkloadsShareTemplates(isOwned: Bool, ownsKeys: Bool) {
        var random = SeededRandom(seed: 1)
        var packer = ObjectPacker(threshold: 0)
        var held: [CachedObject] = []
        for _ in 0..<5 {
            for workload in (0..<300).shuffled(using: &random) {
                let plain = pod(held.count, of: workload, isOwned: isOwned, ownsKeys: ownsKeys)
                let stored = KeyValue(
                    key: plain.key, value: plain.encodeStored(), createRevision: 7, modRevision: 7,
                    version: 1)
                let cached = CachedObject(
                    stored, kind: .pod, nameOnly: false, previous: nil, &packer)
                #expect(cached.object == plain && cached.labels == plain.metadata["labels"])
                if workload % 20 == 0 { #expect(cached.keyValue == stored) }
                held.append(cached)
            }
        }
        #expect(held.suffix(300).allSatisfy { $0.heldBytes < 50 })
    }

    @Test func documentsInConstantUseAreBoundedToo() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        let pods = (0..<100).map { pod($0, of: $0, isOwned: true, ownsKeys: true) }
        _ = try await store.commit(
            CommitRequest(
                mutations: pods.map { .put(key: $0.key, value: $0.encodeStored(), lease: 0) }))
        var limits = ObjectCache.Limits()
        // Three documents.
        limits.sweepBytes = 50_000
        let cache = ObjectCache(store: store, limits: limits)
        let objects = try await cache.list(ObjectSelector(.pod), .current).objects
        for count in 1...30 {
            #expect(objects.prefix(count).allSatisfy { $0.object?.name == $0.name })
            #expect(cache.decodedCount <= 15)
        }
    }

    @Test func weakBucketsKeepNothingAlive() {
        final class Item: Sendable {}
        var buckets = WeakBuckets<Item>()
        let kept = (0..<500).compactMap { hash -> Item? in
            let item = Item()
            buckets.add(item, hash: hash)
            return hash % 2 == 0 ? item : nil
        }
        for hash in 0..<500 {
            #expect(buckets[hash].first === (hash % 2 == 0 ? kept[hash / 2] : nil))
        }
    }
}
