import Basics

/// When a quorum last confirmed that this replica leads, as of when it was asked.
struct LeadershipProof {
    private var begun: MonotonicTime?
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

    private static func isWithin(
        _ milliseconds: UInt64, _ start: MonotonicTime?, _ now: MonotonicTime
    ) -> Bool {
        start.map { now.milliseconds(since: $0) < milliseconds } ?? false
    }

    /// While it is kept alive, so that nobody waits for a quorum: as long as it is fresh, the next
    /// one is asked for. What was asked too long ago is of no use any more.
    func isDue(_ now: MonotonicTime, _ milliseconds: UInt64) -> Bool {
        !isFresh(now, milliseconds / 4) && !Self.isWithin(milliseconds, asked?.at, now)
    }
}
