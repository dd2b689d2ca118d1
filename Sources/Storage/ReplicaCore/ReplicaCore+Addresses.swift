import Basics

/// Where the members are: as the cluster has stored it, as configured, or as they say themselves.
extension ReplicaCore {
    /// Gives the members the addresses of this start.
    func readdress() {
        peers.firstAddresses = peers.firstAddresses.without(movedIn: cluster)
        var members: ClusterMembers = cluster
        for position in members.members.indices { readdress(&members.members[position]) }
        peers.addressed = members
    }

    /// Up to release 0.3 a member could be moved by the others' flags alone, which left the stored
    /// address behind. So even where stored addresses are followed, the configured one counts until
    /// the stored one has changed.
    func readdress(_ member: inout ReplicaMember) {
        let isConfigured: Bool =
            !settings.followsStoredAddresses || Mutant.isOn(.updateIgnored)
            || peers.firstAddresses.member(member.id)?.peerAddress == member.peerAddress
        if let known = settings.members.first(where: { $0.name == member.name }) {
            if isConfigured {
                (member.peerHost, member.peerPort) = (known.peerHost, known.peerPort)
            }
            if isConfigured || member.name == settings.name { member.clientURLs = known.clientURLs }
        }
        // A member that has moved knows best where its clients find it.
        if let own = peers.hellos[member.id], !own.clientURLs.isEmpty,
            member.clientURLs.isEmpty || own.peerAddress == member.peerAddress
        {
            member.clientURLs = own.clientURLs
        }
    }

    /// Dials a member that does not answer at its stored address and at the one in its hello, in
    /// turn. A replica that missed a move could otherwise never answer the member that has moved,
    /// not even to be sent the entry that records the move.
    func tryOtherAddresses() {
        guard settings.followsStoredAddresses else { return }
        let before: [UInt64: ReplicaMember] = peers.otherAddresses
        peers.otherAddresses = peers.otherAddresses.filter { cluster.member($0.key) != nil }
        for member in peers.addressed.members where !environment.isUp(member.id) {
            guard peers.otherAddresses.removeValue(forKey: member.id) == nil,
                let own = peers.hellos[member.id],
                own.peerAddress != member.peerAddress
            else { continue }
            peers.otherAddresses[member.id] = own
        }
        if peers.otherAddresses != before { connect() }
    }
}
