public import Objects
package import Store

/// Reads of what the cache holds now, for callers that cannot wait.
extension ObjectCache {
    /// Names one revision of an object without keeping it in memory.
    public struct Stamp: Sendable {
        fileprivate let kind: ResourceKind
        fileprivate let key: [UInt8]
        fileprivate let revision: Int64
        fileprivate let uid: String

        public init(_ object: CachedObject) {
            (kind, key, revision, uid) = (object.kind, object.key, object.revision, object.uid)
        }
    }

    /// The number of objects in one namespace or (nil) in all. Nil unless the kind is loaded and
    /// follows the store. Asking does not load it.
    public func followedCount(_ kind: ResourceKind, namespace: String?) -> Int? {
        feed(kind).withState { state in
            guard state.isLive, let cached = state.kinds[kind], cached.isLoaded else { return nil }
            guard let namespace else { return cached.table.count }
            cached.table.register(.namespace)
            return cached.table.count(.namespace, namespace)
        }
    }

    /// For each key, its object if the cache holds just that revision of it, perhaps without its
    /// data. Nil unless the kind is loaded and follows the store. Asking does not load it.
    package func held(_ kind: ResourceKind, _ keys: [KeyValue]) -> [CachedObject?]? {
        feed(kind).withState { state -> [CachedObject?]? in
            guard state.isLive, let cached = state.kinds[kind], cached.isLoaded,
                cached.abridgement == nil
            else { return nil }
            return keys.map { wanted -> CachedObject? in
                let found: CachedObject? = cached.table[wanted.key]
                return found?.revision == wanted.modRevision && found?.body != nil ? found : nil
            }
        }
    }

    /// Whether the kind is loaded and includes every write up to `revision`.
    package func hasReached(_ revision: Int64, in kind: ResourceKind) -> Bool {
        feed(kind).withState { $0.isLive && $0.use(kind).isLoaded && $0.revision >= revision }
    }

    /// Nil also if the kind is not loaded yet.
    public func peek(_ kind: ResourceKind, namespace: String, name: String) -> CachedObject? {
        let key: [UInt8] = kind.key(namespace: namespace, name: name)
        return feed(kind).withState { state in
            let found: CachedObject? = state.use(kind, needsData: false).table[key]
            return found?.omitsData == true ? state.use(kind).table[key] : found
        }
    }

    /// Whether the object is still as it was when it was stamped.
    public func holds(_ stamp: Stamp) -> Bool {
        feed(stamp.kind).withState { state in
            let cached: CachedKind = state.use(stamp.kind, needsData: false)
            guard let object: CachedObject = cached.table[stamp.key] else { return false }
            return object.revision == stamp.revision && object.uid == stamp.uid
        }
    }
}
