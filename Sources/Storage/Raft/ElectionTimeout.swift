import Basics

/// How long a member waits before it campaigns.
///
/// An election takes the candidate's sync, a round trip and the voters' syncs, which may be far
/// longer than it takes to notice a silent leader. Only the wait for an election's result adapts.
struct ElectionTimeout: Sendable, Hashable {
    /// No wait grows by more than this factor.
    static let factorMax: Int = 16

    private let ticksMin: Int
    private var jitter: Jitter
    /// Between `ticksMin` and twice that.
    private(set) var ticks: Int = 0
    /// 0 until this member votes, 1 after its first vote, and doubled by each further vote.
    private var factor: Int = 0
    /// How long its newest vote took to sync. The other members' disks may be as slow.
    private var syncTicks: Int = 0

    init(ticksMin: Int, seed: UInt64) {
        self.ticksMin = ticksMin
        jitter = Jitter(random: SeededRandom(seed: seed))
    }

    /// The wait for the result of an election; equal to `ticks` while a leader is known.
    var ticksForResult: Int {
        RaftMutant.isOn(.electionsKeepPace) ? ticks : ticks * max(1, factor) + syncTicks
    }

    mutating func draw() { ticks = ticksMin + jitter.random.below(ticksMin + 1) }

    mutating func voted() { (factor, syncTicks) = (min(max(1, 2 * factor), Self.factorMax), 0) }

    mutating func waitedForSync() { syncTicks = min(syncTicks + 1, Self.factorMax * ticksMin) }

    mutating func leaderFound() { (factor, syncTicks) = (0, 0) }
}

/// A generator that can be compared: its next number determines its state.
private struct Jitter: Sendable, Hashable {
    var random: SeededRandom

    private var upcoming: UInt64 {
        var copy: SeededRandom = random
        return copy.next()
    }

    static func == (left: Jitter, right: Jitter) -> Bool { left.upcoming == right.upcoming }

    func hash(into hasher: inout Hasher) { hasher.combine(upcoming) }
}
