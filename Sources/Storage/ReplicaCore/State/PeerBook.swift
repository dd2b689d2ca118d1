import Basics
import Raft

/// Somebody who was a member a moment ago.
struct Leaver {
    var member: ReplicaMember
    var untilTick: UInt64
}

/// Whom a replica dials, and where.
struct PeerBook {
    private static let remotesMax: Int = 8

    /// The stored members at the first start that followed stored addresses, until they move.
    var firstAddresses: ClusterMembers
    /// Exactly the stored members, with the addresses of this start.
    var addressed: ClusterMembers = .none
    /// Each peer's newest hello, by its id.
    var hellos: [UInt64: ReplicaMember] = [:]
    /// The hellos of members that are dialled there, because the stored address did not answer.
    var otherAddresses: [UInt64: ReplicaMember] = [:]
    /// Peers that dialled and are no members here, oldest first. No two have the same name.
    private(set) var remotes: [ReplicaMember] = []
    /// Removed members, each connected until a tick that is still to come.
    var leavers: [Leaver] = []

    /// Everybody to be connected with.
    var all: [ReplicaMember] {
        addressed.members.map(dialled) + leavers.map(\.member)
            + remotes.filter { remote in !leavers.contains { $0.member.id == remote.id } }
    }

    /// The member with the address at which it is dialled now.
    func dialled(_ member: ReplicaMember) -> ReplicaMember {
        guard let other = otherAddresses[member.id] else { return member }
        var moved: ReplicaMember = member
        (moved.peerHost, moved.peerPort) = (other.peerHost, other.peerPort)
        return moved
    }

    mutating func addRemote(_ peer: ReplicaMember) {
        remotes.removeAll { $0.name == peer.name }
        remotes.append(peer)
        if remotes.count > Self.remotesMax { remotes.removeFirst() }
    }

    mutating func dropRemotesThatJoined() {
        guard !Mutant.isOn(.memberStaysRemote) else { return }
        remotes = remotes.filter { addressed.member($0.id) == nil }
    }

    func check(_ cluster: ClusterMembers, ticks: UInt64) throws(BrokenInvariant) {
        try require(
            addressed.members.elementsEqual(cluster.members) { $0.id == $1.id },
            "exactly the stored members have addresses")
        try require(
            remotes.count <= Self.remotesMax && remotes.isUnique(by: \.name),
            "remotes are few, and their names differ")
        try require(
            remotes.allSatisfy { !cluster.membership.contains($0.id) }, "no member is a remote")
        try require(
            leavers.allSatisfy { $0.untilTick > ticks }, "a removed member is disconnected in time")
    }
}
