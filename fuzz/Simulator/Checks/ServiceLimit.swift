public import Basics
public import ReplicaCore

/// A replica that has stepped aside, or has long heard nobody, is out of service.
public struct ServiceLimit: Sendable {
    private var silentMilliseconds: UInt64 = 0
    private var lastRound: MonotonicTime?

    public init() {}

    /// The replica has heard a peer, needs none, or is out of service.
    public mutating func reset() { silentMilliseconds = 0 }

    /// After each round of a replica that is in service.
    ///
    /// Time in which the process did not run does not count, so a round counts for a heartbeat at
    /// most. Two of those may pass for each tick.
    public mutating func check(
        _ number: Int, _ settings: ReplicaSettings, isAside: Bool, now: MonotonicTime
    ) throws(Violation) {
        let passed: UInt64 = now.milliseconds(since: lastRound ?? now)
        lastRound = now
        silentMilliseconds += min(passed, settings.heartbeatMilliseconds)
        guard !isAside else {
            throw .correctness("replica \(number) has stepped aside, and serves")
        }
        let limit: UInt64 = 2 * settings.silenceMillisecondsMax + 8 * settings.heartbeatMilliseconds
        guard silentMilliseconds <= limit else {
            throw .correctness(
                "replica \(number) serves after \(silentMilliseconds) ms without a peer")
        }
    }
}
