import Basics

/// Slows a set whose pods keep getting lost, as when a node rejects them or a webhook changes
/// their labels. Otherwise it would fill the store and its history.
struct ReplacementBackoff {
    /// How often all replicas may be lost before replacements wait.
    private static let freeRounds: Int = 5
    private static let delayMillisecondsMax: UInt64 = 60_000
    private static let memoryMilliseconds: UInt64 = 300_000

    private var losses: Int = 0
    private var lastLoss: MonotonicTime = MonotonicTime(nanoseconds: 0)
    var lastCreation: MonotonicTime = MonotonicTime(nanoseconds: 0)

    mutating func notePodLost(now: MonotonicTime) {
        if now.milliseconds(since: lastLoss) > Self.memoryMilliseconds { losses = 0 }
        losses += 1
        lastLoss = now
    }

    func nextCreation(replicas: Int) -> MonotonicTime {
        let rounds: Int = losses / max(1, replicas) - Self.freeRounds
        guard rounds >= 0 else { return lastCreation }
        return lastCreation.advanced(
            milliseconds: min(1000 << UInt64(min(rounds, 6)), Self.delayMillisecondsMax))
    }
}
