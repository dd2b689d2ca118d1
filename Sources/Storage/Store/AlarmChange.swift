/// An alarm of one member, raised or cleared for the whole cluster; numbers are etcd's.
public struct AlarmChange: Sendable, Hashable {
    public enum Kind: UInt8, Sendable, Hashable {
        /// The member's disk is nearly full: nothing that needs more room is taken any more.
        case noSpace = 1
        /// The replicas' states differ, and no majority is alike: nothing is written any more.
        case corrupt = 2
    }

    public var isRaised: Bool
    public var memberID: UInt64
    public var kind: Kind

    public init(isRaised: Bool, memberID: UInt64, kind: Kind) {
        self.isRaised = isRaised
        self.memberID = memberID
        self.kind = kind
    }
}
