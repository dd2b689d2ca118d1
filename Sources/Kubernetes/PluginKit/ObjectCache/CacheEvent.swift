public import Basics
public import Objects

/// One change. In a watch, `old` or `new` is also nil when that state is outside the selection.
public struct CacheEvent: Sendable {
    public let kind: ResourceKind
    public let key: Bytes
    public let revision: Int64
    public var old: CachedObject?
    public var new: CachedObject?
    /// Whether several watches receive the event.
    public var isShared: Bool = false

    var byteCount: Int {
        let before: Int = old?.valueBytes ?? 0
        let after: Int = new?.valueBytes ?? 0
        return key.count + before + after
    }

    /// About the memory that the event keeps alive.
    var heldBytes: Int { 512 + (old?.heldBytes ?? 0) + (new?.heldBytes ?? 0) }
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
        CachedList(objects: KeyOrder.sorted(objects), revision: revision)
    }
}
