/// Whether a learner keeps up with the leader, in rounds (dissertation, 4.2.1).
///
/// A round brings the learner to what the voters had committed when the round began. Once a round
/// takes less than an election timeout the learner lacks so little that it can become a voter
/// without a gap in service. The log's end is no goal: on slow disks no voter reaches it that soon.
///
/// A learner whose disk is slower than the voters' never has so fast a round. It has caught up once
/// several rounds in a row were no longer than an election may take.
struct CatchUp: Sendable, Hashable {
    private static let steadyRoundsMin: Int = 4

    private var goal: UInt64?
    private var ticks = 0
    private var wasFast = false
    private var steadyRounds: Int = 0
    private var lastRoundTicks: Int = 0

    /// A round that is slow already says as much as a slow round behind us.
    func hasCaughtUp(electionTicks: Int) -> Bool {
        wasFast && ticks < electionTicks
            || steadyRounds >= Self.steadyRoundsMin && ticks < 2 * lastRoundTicks
    }

    mutating func tick(match: UInt64, commit: UInt64, electionTicks: Int) {
        ticks += 1
        if let goal {
            guard match >= goal else { return }
            wasFast = ticks <= electionTicks
            let isSteady: Bool = !wasFast && ticks <= ElectionTimeout.factorMax * electionTicks
            steadyRounds = isSteady ? steadyRounds + 1 : 0
            lastRoundTicks = ticks
        }
        goal = commit
        ticks = 0
    }

    mutating func reset() { self = CatchUp() }
}
