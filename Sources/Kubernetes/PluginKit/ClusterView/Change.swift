public import ObjectCache
public import Objects

/// One object before and after; both are never nil at once.
public struct Change: Sendable {
    public var old: Object?
    public var new: Object?
    /// The same in the cache's form, which is much smaller to keep. Nil unless a view made this.
    public var cachedOld: CachedObject?
    public var cachedNew: CachedObject?

    public init(old: Object?, new: Object?) {
        precondition(old != nil || new != nil, "a change of nothing")
        self.old = old
        self.new = new
    }

    /// The newest state that is known of the object.
    public var latest: Object {
        if let new { return new }
        if let old { return old }
        preconditionFailure("a change of nothing")
    }

    public var isDeletion: Bool { new == nil }
    public var kind: ResourceKind { latest.kind }
    public var reference: ObjectReference { ObjectReference(latest) }
}

/// A change whose objects are not decoded yet.
package struct EntryChange: Sendable {
    package let kind: ResourceKind
    package let old: CachedObject?
    package let new: CachedObject?

    package init(kind: ResourceKind, old: CachedObject?, new: CachedObject?) {
        (self.kind, self.old, self.new) = (kind, old, new)
    }

    package var decoded: Change? {
        let (before, after): (Object?, Object?) = (old?.object, new?.object)
        if before == nil, after == nil { return nil }
        var change: Change = Change(old: before, new: after)
        change.cachedOld = before == nil ? nil : old
        change.cachedNew = after == nil ? nil : new
        return change
    }
}
