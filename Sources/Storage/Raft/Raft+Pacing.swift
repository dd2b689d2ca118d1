import Basics

/// How a leader with frequent writes paces the appends that nobody waits for: a new commit index,
/// and entries for a follower that the quorum does without. Such a follower then syncs and applies
/// several writes at once. An append is only ever delayed, so no rule of Raft depends on this.
struct Pacing: Sendable, Hashable {
    /// The period is the time of so many commits, and at most so many times the configured one.
    private static let commitsInPeriod: UInt64 = 24
    private static let stretchMax: UInt64 = 8
    /// A commit is overdue after the time of so many, and at least after the configured period.
    private static let commitsUntilOverdue: UInt64 = 3

    /// By the shell's clock; nil before the first proposal.
    private var proposedAt: UInt64?
    /// Between the last two proposals.
    private(set) var gap: UInt64 = .max
    /// The entry whose commit is being timed, or 0, and when it was proposed.
    private var timedIndex: UInt64 = 0
    private var timedSince: UInt64 = 0
    /// From the proposal of the last timed entry to its commit.
    private var commitNanoseconds: UInt64 = 0
    /// Writes count as frequent until then.
    private(set) var busyUntil: UInt64 = 0
    /// When the first append that is held must leave.
    var deadline: UInt64?
    /// See `Raft.setWatched`.
    var watched: [UInt64] = []

    /// On a slow disk or network, the configured period would not gather two writes.
    func period(atLeast least: UInt64) -> UInt64 {
        let longest: UInt64 = least * Self.stretchMax
        return max(least, min(longest, min(longest, commitNanoseconds) * Self.commitsInPeriod))
    }

    /// When the timed entry should not wait for the usual quorum any longer.
    func overdue(atLeast least: UInt64) -> UInt64 {
        guard timedIndex > 0 else { return .max }
        let usual: UInt64 = min(least * Self.stretchMax, commitNanoseconds)
        return timedSince.saturatingAdd(max(least, usual * Self.commitsUntilOverdue))
    }

    mutating func committed(through index: UInt64, at now: UInt64) {
        guard timedIndex > 0, index >= timedIndex else { return }
        (timedIndex, commitNanoseconds) = (0, now - timedSince)
    }

    mutating func proposed(_ index: UInt64, at now: UInt64, leastPeriod: UInt64) {
        // A lower index means that another leader has replaced the timed entry.
        if timedIndex == 0 || index <= timedIndex { (timedIndex, timedSince) = (index, now) }
        let period: UInt64 = period(atLeast: leastPeriod)
        gap = proposedAt.map { now - $0 } ?? .max
        (proposedAt, busyUntil) = (now, gap < period ? now.saturatingAdd(period) : 0)
    }
}

extension Raft {
    /// More than this is a large batch already.
    private static let heldEntriesMax: UInt64 = 128
    private static let heldBytesMax: Int = 256 << 10
    /// So many entries are worth an append as soon as the configured period has passed.
    private static let gatheredEntries: UInt64 = 8

    /// When the shell must call `setClock` and `takeReady` at the latest, so that a held append
    /// leaves. Nil if none is held.
    public var pacingDeadline: UInt64? {
        mutating get { role == .leader ? pacing.deadline : nil }
    }

    /// Names the members whose clients watch for changes. For them the period is half of the
    /// configured one, however slow commits are.
    public mutating func setWatched(_ members: [UInt64]) { pacing.watched = members }

    /// Whether a member's next append waits, in which case `pacingDeadline` covers it.
    mutating func holdsAppend(_ slot: Int) -> Bool {
        guard clock < pacing.busyUntil else { return false }
        let isWatched: Bool = pacing.watched.contains(peers[slot].id)
        let least: UInt64 = configuration.pacingNanoseconds / (isWatched ? 2 : 1)
        let hasGathered: Bool = peers[slot].next + Self.gatheredEntries <= log.lastIndex + 1
        let period: UInt64 = isWatched || hasGathered ? least : pacing.period(atLeast: least)
        let due: UInt64 = peers[slot].sentAt.saturatingAdd(period)
        let end: UInt64 = min(due, pacing.overdue(atLeast: least))
        guard clock < end, !isWatched || pacing.gap < least, isDispensable(slot) else {
            return false
        }
        // A little later, so that the next write usually comes before the timer.
        pacing.deadline = min(pacing.deadline ?? .max, end.saturatingAdd(least / 2))
        return true
    }

    /// Whether there is an append for a member, and neither a commit nor a client waits for it.
    private mutating func isDispensable(_ slot: Int) -> Bool {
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

    /// Notes the voters that the newest commit did without. A commit that has waited for a held
    /// append comes after the writes' pause has begun, and must count too.
    mutating func noteLateVoters() {
        guard configuration.pacingNanoseconds > 0 else { return }
        for slot in peers.indices {
            peers[slot].wasLate =
                peers[slot].match < log.commit && membership.isVoter(peers[slot].id)
        }
    }
}
