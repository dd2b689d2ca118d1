import Basics
import EtcdAPI
import Raft
import ReplicaCore

/// The members of one log of etcd, as Martlet would have them.
struct SwapMembers {
    private static let clientURLsMax: Int = 16

    /// Those that can be dialled and have run.
    private(set) var cluster: ClusterMembers = .none
    private(set) var own: ReplicaMember
    /// What is wrong with this member's flags.
    private(set) var mismatches: [String] = []
    /// Why no cluster can begin with these members. A newer log may be free of them.
    private(set) var obstacles: [String] = []
    private(set) var notes: [String] = []

    init(_ survey: EtcdDirectory.Survey, _ member: EtcdMember) {
        let listener: EtcdURL = member.options.listenPeer
        own = ReplicaMember(
            id: survey.memberID, name: member.options.name, peerHost: listener.host,
            peerPort: listener.port)
        let members: [ReplicaMember] = survey.members.compactMap {
            take($0, isSecure: survey.members.count == 1 ? nil : listener.isSecure)
        }
        let learners = Set(survey.members.filter(\.isLearner).map(\.id))
        let ids: [UInt64] = members.map(\.id)
        cluster = ClusterMembers(
            membership: Membership(
                voters: ids.filter { !learners.contains($0) },
                learners: ids.filter(learners.contains)),
            members: members)
        if Set(members.map(\.name)).count < members.count {
            obstacles.append("members share a name; restart etcd with its own --name on each")
        }
        if let known = cluster.member(own.id) {
            if known.name != own.name { mismatches.append(Self.mismatch(known)) }
            own = known
        }
        if member.trustsNoPeer, members.count > 1 {
            mismatches.append("https needs --peer-trusted-ca-file")
        }
    }

    static func mismatch(_ known: ReplicaMember) -> String {
        "it belongs to the member \(known.shownName); pass that as --name"
    }

    /// - Parameter isSecure: the scheme that the peer URL must have, if any.
    private mutating func take(_ member: EtcdDirectory.Member, isSecure: Bool?) -> ReplicaMember? {
        let title: String =
            "member \(String(member.id, radix: 16)) at "
            + Bytes(member.peerURLs.joined(separator: ",").utf8).readable
        guard !member.name.isEmpty else {
            if member.isLearner {
                notes.append("\(title) is a learner that has never run, and is left out")
            } else {
                obstacles.append("\(title) has never run; start or remove it in etcd")
            }
            return nil
        }
        let urls: [EtcdURL] = member.peerURLs.compactMap { EtcdURL($0) }.filter {
            $0.socketPath == nil && $0.isSecure == isSecure ?? $0.isSecure
        }
        guard let url = urls.first(where: { !$0.isLoopback }) ?? urls.first else {
            let problem: String =
                "\(title) has another scheme than --listen-peer-urls; change it with"
                + " `etcdctl member update`"
            if member.id == own.id { mismatches.append(problem) } else { obstacles.append(problem) }
            return nil
        }
        if member.peerURLs.count > 1 { notes.append("\(title) keeps only \(url.text)") }
        return ReplicaMember(
            id: member.id, name: member.name, peerHost: url.host, peerPort: url.port,
            clientURLs: Array(member.clientURLs.prefix(Self.clientURLsMax)))
    }
}

extension ReplicaMember {
    var shownName: String { Bytes(name.utf8).readable }
}
