import Raft

/// What a path has decided for good, which the members themselves may forget.
struct SearchHistory: Hashable {
    private struct Commit: Hashable {
        var entry: Entry
        /// The term of the first member that knew it to be committed.
        var term: UInt64
    }

    /// The committed members.
    private(set) var membership: Membership
    private var commits: [Commit] = []
    private var leaders: [UInt64: UInt64] = [:]

    init(_ membership: Membership) { self.membership = membership }

    /// Takes in a member's state. Checks election safety, state machine safety and leader
    /// completeness.
    mutating func observe(_ member: SearchMember) throws(Violation) {
        let raft: Raft = member.raft
        for entry in member.written.entries where entry.index <= raft.commitIndex {
            if entry.index > commits.count {
                commits.append(Commit(entry: entry, term: raft.term))
                if let change = entry.memberChange { membership = membership.applying(change) }
            } else if commits[Int(entry.index) - 1].entry != entry {
                throw .correctness(
                    "state machine safety: \(raft.id) commits a second entry \(entry.index)")
            }
        }
        guard raft.role == .leader else { return }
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
                    + "\(commit.entry.term)/\(commit.entry.index)")
        }
    }
}
