import Raft
import Watchdog

/// Whether this replica's log and, at a leader, the followers' logs make progress.
struct StallWatches {
    /// Counts the batches that the log has synced.
    var syncs: UInt64 = 0
    var own: ProgressWatch
    /// Only the followers that owe this leader an acknowledgement are here.
    private var followers: [UInt64: ProgressWatch] = [:]
    private let fresh: ProgressWatch

    init(_ settings: ReplicaSettings) {
        fresh = ProgressWatch(
            stalledMilliseconds: settings.stallMillisecondsMax,
            intervalMilliseconds: settings.heartbeatMilliseconds)
        own = fresh
    }

    func isStalled(follower: UInt64) -> Bool { followers[follower]?.isStalled == true }

    /// Counts one tick for the followers that owe an acknowledgement, and forgets all others.
    /// Returns those that have stalled with this tick.
    mutating func observe(owing: [MemberProgress]) -> [UInt64] {
        guard !owing.isEmpty || !followers.isEmpty else { return [] }
        let before: [UInt64: ProgressWatch] = exchange(&followers, with: [:])
        for follower in owing {
            followers[follower.id, default: before[follower.id] ?? fresh].observe(follower.match)
        }
        return owing.map(\.id).filter { isStalled(follower: $0) && before[$0]?.isStalled != true }
    }
}
