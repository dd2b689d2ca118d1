import Basics
import Documents
import ObjectCache
import Objects
import Store
import TestSupport

/// Objects that change at random, and a cache that learns of it by events or by a new list.
final class DrivenCluster {
    let cache: ObjectCache
    var random: SeededRandom
    private(set) var revision: Int64 = 0
    private let store: KeyspaceStore
    private var stored: [Bytes: CachedObject] = [:]
    private var events: [CacheEvent] = []

    init(seed: UInt64) throws {
        store = try KeyspaceStore()
        random = SeededRandom(seed: seed)
        let inputs = SimulatedInputs(wall: { .now() }, monotonic: { .now() }, random: { 0 })
        cache = ObjectCache(store: store, simulation: inputs)
        cache.install([], at: 0)
    }

    deinit { store.close() }

    func pick<Value>(_ values: Value...) -> Value { values[random.below(values.count)] }

    func all(_ kinds: ResourceKind...) -> [Object] {
        stored.values.filter { kinds.contains($0.kind) }.sorted { $0.precedes($1) }
            .compactMap { $0.object }
    }

    /// Nil deletes the object.
    func set(_ kind: ResourceKind, _ name: String, in namespace: String = "", to json: JSON?) {
        let key = kind.key(namespace: namespace, name: name)
        let old = stored.removeValue(forKey: key)
        revision += 1
        if var json {
            json.set(.string(name), at: "metadata", "name")
            if kind.isNamespaced { json.set(.string(namespace), at: "metadata", "namespace") }
            let keyValue = KeyValue(
                key: key, value: StoredValue.encode(json), createRevision: 1, modRevision: revision,
                version: 1)
            stored[key] = CachedObject(keyValue, kind: kind)
        }
        guard let latest = stored[key] ?? old else { return }
        events.append(CacheEvent(latest, old: old, isDeletion: json == nil, revision: revision))
    }

    func deliver(relisting: Bool) {
        if relisting {
            cache.install(Array(stored.values), at: revision)
        } else {
            cache.apply(CacheBatch(events, through: revision))
        }
        events = []
    }

    /// Makes a few changes. The cache misses some, and lists again.
    func step(_ change: () -> Void) {
        for _ in 0...random.below(2) {
            for _ in 0...random.below(2) { change() }
            deliver(relisting: random.chance(1, in: 6))
        }
    }
}
