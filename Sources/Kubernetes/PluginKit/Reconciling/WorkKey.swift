/// One reconciler of a host, and what it is to look at.
public struct WorkKey: Sendable, Hashable, Comparable {
    /// Position of the reconciler in its host.
    public var reconciler: Int
    public var reference: ObjectReference

    public init(reconciler: Int, reference: ObjectReference) {
        self.reconciler = reconciler
        self.reference = reference
    }

    public static func < (left: WorkKey, right: WorkKey) -> Bool {
        if left.reconciler != right.reconciler { return left.reconciler < right.reconciler }
        return left.reference < right.reference
    }
}
