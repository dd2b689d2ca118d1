/// The one rule that tells a working part from a slow one and from a stalled one.
///
/// An answer to a ping proves nothing, so each part shows a counter that moves only when it does
/// its job. An observer reads that counter at intervals. The part is stalled when it has had work
/// for `stalledMilliseconds` of observed time, and the counter has not moved.
///
/// The rule does no IO and reads no clock. See docs/internals/stalls.md.
public struct ProgressWatch: Sendable, Hashable {
    public enum Verdict: Sendable, Hashable {
        /// The part makes progress, or has nothing to do.
        case working
        /// Work has waited for half of the limit. Nothing is replaced or refused for that.
        case slow
        case stalled
    }

    public let stalledMilliseconds: UInt64
    /// The observed time for which work has waited without progress.
    public private(set) var waitedMilliseconds: UInt64 = 0
    private let intervalMilliseconds: UInt64
    /// The counter at the last observation; nil if the part had no work then.
    private var pending: UInt64?

    /// - Parameter intervalMilliseconds: how often the observer intends to read the counter. No
    ///   observation counts for longer, so an observer that was suspended does not blame the part.
    public init(stalledMilliseconds: UInt64, intervalMilliseconds: UInt64) {
        self.stalledMilliseconds = max(1, stalledMilliseconds)
        self.intervalMilliseconds = intervalMilliseconds
    }

    public var verdict: Verdict {
        if waitedMilliseconds >= stalledMilliseconds { return .stalled }
        return waitedMilliseconds > stalledMilliseconds / 2 ? .slow : .working
    }

    public var isStalled: Bool { verdict == .stalled }

    /// Takes one reading. Any change of the counter is progress, and ends a stall at once.
    ///
    /// - Parameters:
    ///   - hasWork: whether the counter should move. An idle part is never stalled.
    ///   - milliseconds: the time since the last reading, without the time for which the part
    ///     waited for a CPU. The default is a whole interval.
    public mutating func observe(
        _ counter: UInt64, hasWork: Bool = true, milliseconds: UInt64 = .max
    ) {
        defer { pending = hasWork ? counter : nil }
        guard hasWork, counter == pending else { return waitedMilliseconds = 0 }
        waitedMilliseconds += min(milliseconds, intervalMilliseconds, .max - waitedMilliseconds)
    }
}
