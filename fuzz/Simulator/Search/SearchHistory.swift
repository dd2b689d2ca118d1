import Raft

/// What a path has decided for good, which the members themselves may forget.
struct SearchHistory: Numbered {
    struct Commit: Hashable {
        var entry: Entry
        /// The term of the first member that knew it to be committed.
        var term: UInt64
        /// It is a write, and the leader that proposed it has applied it and so told the client.
        var isAcknowledged: Bool = false
    }

    /// The committed members.
    private(set) var membership: Membership
    private(set) var commits: [Commit] = []
    private var leaders: [UInt64: UInt64] = [:]

    init(_ membership: Membership) { self.membership = membership }

    var reached: Milestones {
        Milestones(where: { milestone in
            switch milestone {
            case .secondLeader: Set(leaders.values).count > 1
            case .committedWrite: commits.contains { $0.entry.isWrite }
            case .memberChange: commits.contains { $0.entry.kind == .membership }
            default: false
            }
        })
    }

    func renamed(by mirror: SearchMirror) -> SearchHistory {
        var image: SearchHistory = self
        (image.membership, image.leaders) = (mirror(membership), leaders.mapValues { mirror($0) })
        for slot in commits.indices { image.commits[slot].entry = mirror(commits[slot].entry) }
        return image
    }

    /// Takes in a member's state, and checks that no acknowledged write is lost. Unless
    /// `seeksLostWrite`, it also checks election safety, state machine safety and leader
    /// completeness.
    mutating func observe(_ member: SearchMember, seeksLostWrite: Bool) throws(Violation) {
        let raft: Raft = member.raft
        for entry in member.written.entries where entry.index <= raft.commitIndex {
            if entry.index > commits.count { try commit(entry, in: raft.term) }
            let known: Commit = commits[Int(entry.index) - 1]
            guard known.entry == entry else {
                if known.isAcknowledged {
                    throw .correctness(
                        "lost write: \(known.entry.name) was acknowledged to a client, and member "
                            + "\(raft.id) commits \(entry.name) in its place")
                }
                if seeksLostWrite { return }
                throw .correctness(
                    "state machine safety: \(raft.id) commits a second entry \(entry.index)")
            }
            if entry.isWrite, raft.role == .leader, entry.term == raft.term,
                entry.index <= raft.appliedIndex
            {
                commits[Int(entry.index) - 1].isAcknowledged = true
            }
        }
        guard raft.role == .leader, !seeksLostWrite else { return }
        if let other = leaders.updateValue(raft.id, forKey: raft.term), other != raft.id {
            throw .correctness(
                "election safety: \(other) and \(raft.id) both lead term \(raft.term)")
        }
        for commit in commits
        where commit.term <= raft.term && commit.entry.index >= raft.firstIndex
            && raft.term(at: commit.entry.index) != commit.entry.term
        {
            throw .correctness(
                "leader completeness: \(raft.id) leads term \(raft.term) and lacks committed entry "
                    + commit.entry.name)
        }
    }

    private mutating func commit(_ entry: Entry, in term: UInt64) throws(Violation) {
        commits.append(Commit(entry: entry, term: term))
        guard let change = entry.memberChange else { return }
        let before: Membership = membership
        membership = before.applying(change)
        try MemberInvariants.check(change, from: before, to: membership)
    }
}
