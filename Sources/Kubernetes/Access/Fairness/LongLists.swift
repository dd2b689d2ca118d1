import Basics
import ObjectCache

/// The long lists that one flow is being sent, and those that wait for a place among them.
struct LongLists: Sendable {
    private static let countMax: Int = 32
    /// A flow is stalled once all its places have been taken for this long.
    private static let stallMilliseconds: UInt64 = 3000

    private(set) var count: Int = 0
    private var lastBegin: MonotonicTime = .now()
    private var waiters: [UInt64: Wakeup] = [:]

    /// Takes a place and returns nil, or else returns the time at which the flow counts as stalled.
    mutating func begin(_ ticket: UInt64, orWait wakeup: Wakeup) -> MonotonicTime? {
        guard count < Self.countMax else {
            waiters[ticket] = wakeup
            return lastBegin.advanced(milliseconds: Self.stallMilliseconds)
        }
        (count, lastBegin) = (count + 1, .now())
        return nil
    }

    mutating func stopWaiting(_ ticket: UInt64) { waiters[ticket] = nil }

    /// Frees a place, and returns those who wait for one, oldest first.
    mutating func end() -> [Wakeup] {
        count -= 1
        return waiters.sorted { $0.key < $1.key }.map(\.value)
    }
}
