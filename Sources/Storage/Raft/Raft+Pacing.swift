import Basics

/// How a leader with frequent writes paces the appends that nobody waits for: a new commit index,
/// and entries for a follower that the quorum does without. Such a follower then syncs and applies
/// several writes at once. An append is only ever delayed, so no rule of Raft depends on this.
struct Pacing: Sendable, Hashable {
    /// By the shell's clock; nil before the first proposal.
    private var proposedAt: UInt64?
    /// Writes count as frequent until then.
    private(set) var busyUntil: UInt64 = 0
    /// When the first append that is held must leave.
    var deadline: UInt64?

    mutating func proposed(at now: UInt64, period: UInt64) {
        let isFrequent: Bool = proposedAt.map { now - $0 < period } ?? false
        (proposedAt, busyUntil) = (now, isFrequent ? now.saturatingAdd(period) : 0)
    }
}

extension Raft {
    /// More than this is a large batch already.
    private static let heldEntriesMax: UInt64 = 128
    private static let heldBytesMax: Int = 256 << 10

    /// When the shell must call `setClock` and `takeReady` at the latest, so that a held append
    /// leaves. Nil if none is held.
    public var pacingDeadline: UInt64? {
        mutating get { role == .leader ? pacing.deadline : nil }
    }

    /// Whether a member's next append waits, in which case `pacingDeadline` covers it.
    mutating func holdsAppend(_ slot: Int) -> Bool {
        guard clock < pacing.busyUntil else { return false }
        let period: UInt64 = configuration.pacingNanoseconds
        let end: UInt64 = peers[slot].sentAt.saturatingAdd(period)
        guard clock < end, isDispensable(slot) else { return false }
        // Half a period later, so that the next write usually comes before the timer.
        pacing.deadline = min(pacing.deadline ?? .max, end.saturatingAdd(period / 2))
        return true
    }

    /// Whether there is an append for a member, and neither a commit nor a client waits for it.
    private func isDispensable(_ slot: Int) -> Bool {
        guard transferee == 0, peers[slot].state == .replicate, !peers[slot].probeDue,
            peers[slot].commitTold >= membershipBarrier,
            !peers[slot].isAwaiting(commit: .max)
        else { return false }
        let next: UInt64 = peers[slot].next
        if next > log.lastIndex { return peers[slot].commitTold < log.commit }
        return peers[slot].wasLate && next > log.offset
            && log.lastIndex - next < Self.heldEntriesMax
            && log.cost(from: next, through: log.lastIndex) < Self.heldBytesMax
    }

    /// Notes the voters that the newest commit did without.
    mutating func noteLateVoters() {
        guard clock < pacing.busyUntil else { return }
        for slot in peers.indices {
            peers[slot].wasLate =
                peers[slot].match < log.commit && membership.isVoter(peers[slot].id)
        }
    }
}
