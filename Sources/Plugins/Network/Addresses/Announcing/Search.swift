import Basics

/// A series of probes for one address, and what the link has answered. Pure.
struct Search: Sendable {
    /// Answers that have come without a gap.
    struct Answer: Sendable {
        /// The hardware address in the latest.
        let machine: String
        let first: MonotonicTime
        let last: MonotonicTime

        var milliseconds: UInt64 { last.milliseconds(since: first) }
    }

    private static let stallMilliseconds: UInt64 = 1_000

    private(set) var due: MonotonicTime
    private(set) var answer: Answer?
    /// Probes since the last answer.
    private var unanswered: Int = 0

    init(due: MonotonicTime) { self.due = due }

    /// Whether so many probes in a row got no answer. The newest has had no time for one.
    func isSilent(for probes: Int) -> Bool { unanswered > probes }

    mutating func hear(_ machine: String, now: MonotonicTime) {
        unanswered = 0
        answer = Answer(machine: machine, first: answer?.first ?? now, last: now)
    }

    /// Returns whether to send a probe now. `gap` unanswered probes end a run of answers.
    mutating func advance(now: MonotonicTime, pause: UInt64, gap: Int) -> Bool {
        // What was heard, or not heard, before a stall says nothing about the present.
        if now.milliseconds(since: due) > Self.stallMilliseconds { self = Search(due: now) }
        guard due <= now else { return false }
        unanswered += 1
        due = now.advanced(milliseconds: pause)
        if isSilent(for: gap) { answer = nil }
        return true
    }
}
