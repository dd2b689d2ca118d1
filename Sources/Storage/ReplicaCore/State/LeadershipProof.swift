import Basics
import Raft

/// When a quorum last confirmed that this replica leads, as of when it was asked.
struct LeadershipProof {
    /// A quorum may take so many election timeouts to answer.
    private static let timeoutsMax: UInt64 = 8

    private(set) var begun: MonotonicTime?
    /// The question that is under way, to be answered as a read.
    var asked: (token: UInt64, at: MonotonicTime)?

    var isEmpty: Bool { begun == nil && asked == nil }

    /// Returns whether it was the question.
    mutating func confirmed(_ token: UInt64) -> Bool {
        guard let asked, asked.token == token else { return false }
        begun = asked.at
        self.asked = nil
        return true
    }

    mutating func abandoned(_ token: UInt64) {
        if asked?.token == token { asked = nil }
    }

    func isFresh(_ now: MonotonicTime, _ milliseconds: UInt64) -> Bool {
        Self.isWithin(milliseconds, begun, now)
    }

    /// Whether a request of that time may be answered. Where a round trip takes longer than an
    /// election timeout no proof is ever fresh, but one that was begun after the request will do.
    func covers(_ arrived: MonotonicTime, _ now: MonotonicTime, _ milliseconds: UInt64) -> Bool {
        guard let begun, arrived <= begun, !RaftMutant.isOn(.renewalNeedsQuickQuorum) else {
            return isFresh(now, milliseconds)
        }
        return isFresh(now, milliseconds.saturatingMultiply(Self.timeoutsMax))
    }

    private static func isWithin(
        _ milliseconds: UInt64, _ start: MonotonicTime?, _ now: MonotonicTime
    ) -> Bool {
        start.map { now.milliseconds(since: $0) < milliseconds } ?? false
    }

    /// While it is kept alive, so that nobody waits for a quorum: as long as it is fresh, the next
    /// one is asked for. What was asked too long ago is of no use any more.
    func isDue(_ now: MonotonicTime, _ milliseconds: UInt64) -> Bool {
        !isFresh(now, milliseconds / 4)
            && !Self.isWithin(milliseconds.saturatingMultiply(Self.timeoutsMax), asked?.at, now)
    }
}
