/// Raft is safe only while members remember what they promised. One that is restored from a backup
/// under its old id can elect a leader that lacks committed entries. A member that has those
/// entries may hold their only copy, so it must not follow that leader.
extension Raft {
    /// From now on this member ignores all messages and never campaigns. A shell that has noted
    /// `hasConflict` calls this after each restart, when the evidence may have been compacted.
    public mutating func withdraw() {
        hasConflict = true
        becomeFollower(term: term, leader: 0)
    }

    /// A leader of this term or a later one has every entry that is committed here.
    func contradictsCommitted(_ message: Message) -> Bool {
        guard message.term >= term, !isBlank, !RaftMutant.isOn(.conflictUnnoticed) else {
            return false
        }
        switch message.body {
        case .append(let prevIndex, let prevTerm, let entries, _):
            return log.contradicts(index: prevIndex, term: prevTerm)
                || prevIndex < log.commit && entries.contains { log.contradicts($0) }
        case .installSnapshot(let meta): return log.contradicts(index: meta.index, term: meta.term)
        default: return false
        }
    }
}
