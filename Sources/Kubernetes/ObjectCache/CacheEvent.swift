public import Basics
import Keyspace
public import Objects

/// One change. In a watch, `old` or `new` is also nil when that state is outside the selection.
public struct CacheEvent: Sendable {
    public let kind: ResourceKind
    public let key: Bytes
    public let revision: Int64
    public var old: CachedObject?
    public var new: CachedObject?

    var byteCount: Int {
        let before: Int = old?.keyValue.value.count ?? 0
        let after: Int = new?.keyValue.value.count ?? 0
        return key.count + before + after
    }
}

/// Events in revision order. Everything up to `revision` has been delivered.
public struct CacheBatch: Sendable {
    public var events: [CacheEvent]
    public var revision: Int64
}

/// Objects in key order, as they were at `revision`.
public struct CachedList: Sendable {
    public var objects: [CachedObject]
    public var revision: Int64

    func sorted() -> CachedList {
        CachedList(
            objects: objects.sorted { isOrderedBefore($0.keyValue.key, $1.keyValue.key) },
            revision: revision)
    }
}
