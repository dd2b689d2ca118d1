package import Basics

/// Counts the time in which the store is known to answer.
package struct UptimeClock: Sendable {
    /// How long one answer vouches for the store.
    private let trustNanoseconds: UInt64
    private var answered: MonotonicTime
    private var counted: UInt64 = 0

    package init(trustMilliseconds: UInt64, now: MonotonicTime) {
        trustNanoseconds = trustMilliseconds * 1_000_000
        answered = now
    }

    package mutating func storeAnswered(now: MonotonicTime) {
        counted = read(now: now).nanoseconds
        answered = max(answered, now)
    }

    package func read(now: MonotonicTime) -> MonotonicTime {
        let since: UInt64 = max(answered, now).nanoseconds - answered.nanoseconds
        return MonotonicTime(nanoseconds: counted + min(since, trustNanoseconds))
    }
}
