import Basics
import Documents
import Kinds
public import Logging
public import ObjectCache
package import Objects
public import Store
public import Streams

/// Keeps the kind registry in step with the established CustomResourceDefinitions.
public final class CustomKindCatalog: Sendable {
    private struct Entry: Sendable {
        let definition: Definition
        let kinds: [ResourceKind]
    }

    private struct State: Sendable {
        var cursor: ChangeCursor = ChangeCursor(kinds: sources)
        /// The established definitions, by name.
        var entries: [String: Entry] = [:]
        /// Those whose kinds collide with others.
        var refused: Set<String> = []
    }

    private static let sources: [ResourceKind] = [.customResourceDefinition]

    private let cache: ObjectCache
    private let registry: KindRegistry
    private let backends: BackendClient?
    private let log: Logger
    private let state: Locked<State> = Locked(State())
    /// The cache's version that the registry reflects. Reading it waits for no decoding.
    private let applied: Locked<UInt64> = Locked(0)
    private let follower: Locked<Task<Void, Never>?> = Locked(nil)

    /// Conversion webhooks fail without `backends`.
    public convenience init(cache: ObjectCache, backends: BackendClient?, log: Logger) {
        self.init(cache: cache, registry: Kinds.registry, backends: backends, log: log)
    }

    package init(cache: ObjectCache, registry: KindRegistry, backends: BackendClient?, log: Logger)
    {
        self.cache = cache
        self.registry = registry
        self.backends = backends
        self.log = log
    }

    deinit {
        follower.withLock { $0 }?.cancel()
        for entry in state.withLock({ $0.entries }).values { withdraw(entry) }
    }

    /// Whether the registry is known to include every write up to `revision`. Does not wait.
    public func reflects(_ revision: Int64) -> Bool {
        cache.hasReached(revision, in: .customResourceDefinition) && isApplied
    }

    private var isApplied: Bool { cache.version(of: Self.sources) == applied.withLock { $0 } }

    /// Returns once the registry is at least as fresh as requested.
    public func synchronize(_ freshness: ObjectCache.Freshness) async throws(StoreError) {
        repeat {
            try await cache.synchronize(Self.sources, freshness)
        } while !isApplied && !state.withLock({ catchUp(&$0) })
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

    /// Returns false if the cache is still loading the definitions.
    private func catchUp(_ state: inout State) -> Bool {
        guard let changes = state.cursor.advance(in: cache) else { return false }
        var added: Set<String> = []
        for change in changes {
            let name: String = change.latest.name
            let old: Entry? = state.entries[name]
            let new: Entry? = change.new.flatMap { entry(for: $0, replacing: old) }
            guard new?.definition !== old?.definition else { continue }
            state.entries[name] = new
            state.refused.remove(name)
            // A change of the spec replaces the kinds in one step, so that no request gets a 404.
            if let new, old == nil || old?.kinds.first == new.kinds.first,
                (try? registry.register(versions: new.kinds)) != nil
            {
                old?.definition.retire()
                continue
            }
            if let old { withdraw(old) }
            if new != nil { added.insert(name) }
        }
        // Any change may have freed a name.
        for name in state.refused.union(added).sorted() {
            do {
                try registry.register(versions: state.entries[name]?.kinds ?? [])
                state.refused.remove(name)
            } catch {
                guard state.refused.insert(name).inserted else { continue }
                log.warning("\(name) is not served: \(error)")
            }
        }
        applied.withLock { [version = state.cursor.version] in $0 = version }
        return true
    }

    private func withdraw(_ entry: Entry) {
        if let kind: ResourceKind = entry.kinds.first { registry.unregister(kind) }
        entry.definition.retire()
    }

    /// Nil unless the definition is established.
    private func entry(for source: CachedObject, replacing old: Entry?) -> Entry? {
        guard let object: Object = source.transientObject, Definition.isEstablished(object) else {
            return nil
        }
        let fingerprint: String = Definition.fingerprint(of: object)
        if let old, old.definition.fingerprint == fingerprint {
            old.definition.update(source, isTerminating: object.isBeingDeleted)
            return old
        }
        let definition = Definition(
            object, source, fingerprint: fingerprint, backends: backends
        ) { [weak self] () async throws(StoreError) in try await self?.synchronize(.current) }
        return Entry(definition: definition, kinds: definition.kinds(object))
    }
}
