package import Basics

/// Collects the changes to a key that is costly to reconcile, so that it cannot occupy its host.
package struct ReconcilePacer: Sendable {
    private static let freeNanoseconds: UInt64 = 5_000_000
    /// Time spent on writes is not saved by waiting.
    private static let nanosecondsPerWrite: UInt64 = 200_000
    private static let pauseMillisecondsMax: UInt64 = 2000

    private var pauses: [WorkKey: MonotonicTime] = [:]

    package init() {}

    package mutating func record(
        _ key: WorkKey, writes: Int, from start: MonotonicTime, to end: MonotonicTime
    ) {
        let writing = UInt64(writes) * Self.nanosecondsPerWrite
        let elapsed: UInt64 = end.nanoseconds - start.nanoseconds
        guard elapsed > writing + Self.freeNanoseconds else { return }
        let pause: UInt64 = min(4 * (elapsed - writing) / 1_000_000, Self.pauseMillisecondsMax)
        pauses = pauses.filter { $0.value > end }
        pauses[key] = end.advanced(milliseconds: pause)
    }

    /// Nil if the key may be reconciled now.
    package func pauseEnd(of key: WorkKey, now: MonotonicTime) -> MonotonicTime? {
        pauses[key].flatMap { $0 > now ? $0 : nil }
    }
}
