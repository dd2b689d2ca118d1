public import Basics

/// One entry of the replicated log.
public struct Entry: Sendable, Hashable {
    public enum Kind: UInt8, Sendable, Hashable {
        /// A command of the state machine. An empty payload is the no-op of a new leader.
        case normal = 0
        /// An encoded `MembershipChange`.
        case membership = 1
    }

    public var term: UInt64
    public var index: UInt64
    public var kind: Kind
    public var payload: Bytes

    public init(term: UInt64, index: UInt64, kind: Kind = .normal, payload: Bytes) {
        self.term = term
        self.index = index
        self.kind = kind
        self.payload = payload
    }

    /// What the entry counts against every byte limit: the payload and a flat charge, so that
    /// empty entries are not free.
    var cost: Int { Self.cost(of: payload) }

    static func cost(of payload: Bytes) -> Int { payload.count + 32 }
}
