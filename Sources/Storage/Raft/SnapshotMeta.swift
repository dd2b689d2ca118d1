/// Which state a snapshot holds: everything up to and including entry `index`.
public struct SnapshotMeta: Sendable, Hashable {
    public var index: UInt64
    public var term: UInt64
    /// The members after entry `index`.
    public var membership: Membership

    public init(index: UInt64, term: UInt64, membership: Membership) {
        self.index = index
        self.term = term
        self.membership = membership
    }
}
