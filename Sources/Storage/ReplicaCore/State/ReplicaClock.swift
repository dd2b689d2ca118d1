import Basics

/// When a replica ticks, and which time it writes into commands.
struct ReplicaClock {
    /// After each round in the future, by at most one heartbeat interval.
    var nextTick: MonotonicTime
    var ticks: UInt64 = 0
    /// The applied index at the last tick.
    var appliedAtTick: UInt64 = 0
    /// Messages of peers came with the last tick.
    var isHearing: Bool = false
    /// When messages of peers came last; at most `ticks`.
    var heardAtTick: UInt64?
    /// Some came since the tick before the last one.
    var hasHeardLately: Bool = false
    /// The next tick may wait for the one after it. Only at a follower or an idle leader.
    var isResting: Bool = false
    /// The last tick left the keyspace with work for the next one.
    var hasUpkeep: Bool = false
    /// So many ticks may pass without a round. Zero unless the replica is alone and not resting.
    var dozeTicks: UInt16 = 0
    /// The wall time in the newest command that was stamped here. It never falls.
    private(set) var stampedMilliseconds: UInt64 = 0

    /// The time for the next command.
    mutating func stamp(wall milliseconds: UInt64) -> UInt64 {
        stampedMilliseconds = max(stampedMilliseconds, milliseconds)
        return stampedMilliseconds
    }

    func check(now: MonotonicTime, heartbeatMilliseconds: UInt64) throws(BrokenInvariant) {
        try require(
            now < nextTick && nextTick <= now.advanced(milliseconds: heartbeatMilliseconds),
            "the next tick is due within a heartbeat interval")
        try require(heardAtTick ?? 0 <= ticks, "no message is from a future tick")
    }
}
