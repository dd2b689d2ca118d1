import Basics
import Documents
import Kinds
public import Logging
public import ObjectCache
import Objects
public import Store
public import Streams

/// Keeps the kind registry in step with the established CustomResourceDefinitions.
public final class CustomKindCatalog: Sendable {
    private struct Entry: Sendable {
        let source: CachedObject
        var definition: Definition?
        var kind: ResourceKind?

        func withdraw(keepingKind: Bool = false) {
            if !keepingKind, let kind { Kinds.registry.unregister(kind) }
            definition?.retire()
        }
    }

    private let cache: ObjectCache
    private let backends: BackendClient?
    private let log: Logger
    /// By name. The lock is held while definitions are decoded, which `applied` does not wait for.
    private let entries: Locked<[String: Entry]> = Locked([:])
    /// The cache's version that the registry reflects.
    private let applied: Locked<UInt64> = Locked(0)
    private let follower: Locked<Task<Void, Never>?> = Locked(nil)

    /// Conversion webhooks fail without `backends`.
    public init(
        cache: ObjectCache, backends: BackendClient?, log: Logger
    ) {
        self.cache = cache
        self.backends = backends
        self.log = log
    }

    deinit {
        follower.withLock { $0 }?.cancel()
        for entry in entries.withLock({ $0 }).values { entry.withdraw() }
    }

    /// Returns once the registry is at least as fresh as requested.
    public func synchronize(_ freshness: ObjectCache.Freshness) async throws(StoreError) {
        try await cache.synchronize([.customResourceDefinition], freshness)
        while true {
            let version: UInt64? = cache.version(of: [.customResourceDefinition])
            if version == applied.withLock({ $0 }) { return }
            let list: CachedList = try await cache.list(ObjectSelector(.customResourceDefinition))
            // Concurrent callers are ordered by version, so the list must be of exactly that one.
            if let version, version == cache.version(of: [.customResourceDefinition]) {
                return apply(list.objects, version: version)
            }
        }
    }

    /// Also synchronizes after every change, until the catalog is released.
    public func follow() {
        let task: Task<Void, Never> = Task { [weak self, cache] in
            let selector = ObjectSelector(.customResourceDefinition)
            while !Task.isCancelled {
                do {
                    let start: Int64 = try await cache.list(selector).revision
                    let watch: CacheWatch = cache.watch(selector, after: start)
                    while true {
                        try await self?.synchronize(.local)
                        _ = try await watch.next()
                    }
                } catch {
                    // The cache logs store failures.
                    try? await Task.sleep(for: .milliseconds(500))
                }
            }
        }
        follower.withLock { current in
            current?.cancel()
            current = task
        }
    }

    private func apply(_ objects: [CachedObject], version: UInt64) {
        entries.withLock { entries in
            guard version > applied.withLock({ $0 }) else { return }
            let names: Set<String> = Set(objects.map { $0.name })
            for name in entries.keys where !names.contains(name) {
                entries.removeValue(forKey: name)?.withdraw()
            }
            for object in objects where entries[object.name]?.source !== object {
                entries[object.name] = entry(for: object, replacing: entries[object.name])
            }
            applied.withLock { $0 = version }
        }
    }

    private func entry(for source: CachedObject, replacing old: Entry?) -> Entry {
        guard let object: Object = source.object, Definition.isEstablished(object) else {
            old?.withdraw()
            return Entry(source: source)
        }
        let fingerprint: String = Definition.fingerprint(of: object)
        if let known: Definition = old?.definition, known.fingerprint == fingerprint {
            known.update(source.keyValue, isTerminating: object.isBeingDeleted)
            return Entry(source: source, definition: known, kind: old?.kind)
        }
        let definition = Definition(
            object, source.keyValue, fingerprint: fingerprint, backends: backends
        ) { [weak self] () async throws(StoreError) in try await self?.synchronize(.current) }
        let kinds: [ResourceKind] = definition.kinds(object)
        // A change of the spec replaces the kinds in one step, so that no request gets a 404.
        old?.withdraw(keepingKind: old?.kind == kinds.first)
        do {
            try Kinds.registry.register(versions: kinds)
        } catch {
            log.warning("\(source.name) is not served: \(error)")
        }
        return Entry(source: source, definition: definition, kind: kinds.first)
    }
}
