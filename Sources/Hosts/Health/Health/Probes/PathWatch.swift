package import Basics

/// Decides when unanswered probes mean that a path is blocked. Pure.
///
/// A host that is down, starting or restarting does not answer either. So a path is blocked only
/// if its other end has been alive throughout the failures. One answer clears it.
package struct PathWatch: Sendable {
    /// More than one interval between a node's heartbeats, and less than two.
    private static let patienceMilliseconds: UInt64 = 18_000
    /// After this long without a heartbeat, the other end may have been down.
    private static let silenceMilliseconds: UInt64 = 17_000

    package private(set) var isBlocked: Bool = false
    /// At the last probe; nil if that was answered.
    private var heartbeat: Int64?
    /// The unbroken run of heartbeats since the failures began.
    private var alive: ClosedRange<MonotonicTime>?

    package init() {}

    package var isFailing: Bool { heartbeat != nil }

    /// - Parameter latest: a number that changes whenever the other end shows that it is alive.
    package mutating func record(isAnswered: Bool, heartbeat latest: Int64, now: MonotonicTime) {
        guard !isAnswered else { return self = PathWatch() }
        defer { heartbeat = latest }
        guard isFailing, heartbeat != latest else { return }
        var start = now
        if let alive, now.milliseconds(since: alive.upperBound) < Self.silenceMilliseconds {
            start = alive.lowerBound
        }
        alive = start...now
        if now.milliseconds(since: start) >= Self.patienceMilliseconds { isBlocked = true }
    }
}
