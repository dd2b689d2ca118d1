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
                || prevIndex < log.lastIndex && entries.contains { log.contradicts($0) }
        case .installSnapshot(let meta): return log.contradicts(index: meta.index, term: meta.term)
        default: return false
        }
    }

    /// Somebody has voted twice, so an index and a term no longer identify an entry.
    func isFromSecondLeader(_ message: Message) -> Bool {
        switch message.body {
        case .append, .heartbeat: message.term == term && leader != 0 && leader != message.from
        default: false
        }
    }

    /// The members that have acknowledged more than this leader's log held. They count as down.
    public var conflictingMembers: [UInt64] { peers.filter(\.hasConflict).map(\.id) }

    /// A snapshot does not show which entries it stands for. An empty append names the first of
    /// this term, which contradicts a member that has committed as far in an earlier term.
    mutating func revealTermStart(to peer: Progress) {
        guard peer.match < termStart, termStart <= log.stored.index else { return }
        send(.append(prevIndex: termStart, prevTerm: term, entries: [], commit: 0), to: peer.id)
    }
}
