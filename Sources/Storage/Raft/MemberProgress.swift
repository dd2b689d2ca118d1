/// A member as the leader sees it, for status reports and decisions of the shell.
public struct MemberProgress: Sendable, Hashable {
    public enum State: UInt8, Sendable, Hashable { case probe, replicate, snapshot, read }

    public var id: UInt64
    public var match: UInt64
    public var next: UInt64
    public var state: State
    /// Heard of since the last check of the quorum.
    public var isActive: Bool
    /// Heard of since the check before that.
    public var isAround: Bool
    /// Appends with entries that left and are not acknowledged.
    public var appendsInFlight: Int
    /// Whether a learner lacks so little that it can become a voter.
    public var hasCaughtUp: Bool

    init(_ progress: Progress, electionTicks: Int) {
        id = progress.id
        match = progress.match
        next = progress.next
        isActive = progress.isActive
        isAround = progress.isAround
        appendsInFlight = progress.inflight.count
        hasCaughtUp = progress.catchUp.hasCaughtUp(electionTicks: electionTicks)
        state =
            switch progress.state {
            case .probe: .probe
            case .replicate: .replicate
            case .snapshot: .snapshot
            case .read: .read
            }
    }
}
