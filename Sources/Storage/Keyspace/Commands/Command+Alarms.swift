extension Command {
    /// What clients ask for, of which etcd takes nothing while the alarm CORRUPT is on
    /// (`applierV3Corrupt`).
    public var isOfClients: Bool {
        switch self {
        case .transaction, .commit, .compact, .leaseGrant, .leaseRevoke: true
        case .stamped(_, let command), .deltas(_, let command): command.isOfClients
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
        case .stamped(_, let command), .deltas(_, let command): command.needsRoom
        }
    }
}
