public import Objects

/// One object before and after; both are never nil at once.
public struct Change: Sendable {
    public var old: Object?
    public var new: Object?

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
