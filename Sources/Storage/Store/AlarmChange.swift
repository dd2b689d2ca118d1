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

extension Command {
    /// What clients ask for, of which etcd takes nothing while the alarm CORRUPT is on
    /// (`applierV3Corrupt`).
    public var isOfClients: Bool {
        switch self {
        case .transaction, .commit, .compact, .leaseGrant, .leaseRevoke: true
        case .stamped(_, let command): command.isOfClients
        case .leaseCheckpoint, .membership, .alarm, .hashCheck, .hashReport, .auth, .nothing: false
        }
    }

    /// Whether applying it may take room: what is refused while the space alarm is on, as in etcd
    /// (`applierV3Capped`). Deletes, compaction and the end of leases make room in the end.
    public var needsRoom: Bool {
        switch self {
        case .transaction(let request): request.puts
        case .commit(let request):
            request.mutations.contains { mutation in
                if case .put = mutation { true } else { false }
            }
        case .leaseGrant: true
        case .compact, .leaseRevoke, .leaseCheckpoint, .membership, .alarm, .hashCheck,
            .hashReport, .auth, .nothing:
            false
        case .stamped(_, let command): command.needsRoom
        }
    }
}
