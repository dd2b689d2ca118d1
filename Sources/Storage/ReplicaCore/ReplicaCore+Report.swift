import Raft

extension ReplicaCore {
    /// The core's part of a report; the shell adds the keyspace's figures and the work under way.
    func memberReport() -> MemberReport {
        var report = MemberReport()
        guard let raft else { return report }
        report.memberID = memberID
        report.leaderID = service.isOut ? 0 : raft.leader
        report.term = raft.term
        report.commitIndex = raft.commitIndex
        report.appliedIndex = raft.appliedIndex
        report.membership = cluster.membership
        if raft.lost != nil { report.problem = "repairing its log from the other members" }
        let followers: [MemberProgress] = raft.progress
        report.entries = peers.addressed.members.map { member in
            var entry = MemberReport.Entry(peers.dialled(member))
            let priority: Int8 =
                member.id == memberID ? settings.leaderPriority : self.priority(of: member.id)
            entry.isWitness = priority < 0
            if let follower = followers.first(where: { $0.id == member.id }) {
                entry.isHeard = follower.isAround && environment.isUp(member.id)
                entry.isStalled = stalls.isStalled(follower: member.id)
                entry.matchIndex = follower.match
            }
            return entry
        }
        return report
    }
}
