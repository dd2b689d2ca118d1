package import Basics
import HTTP

/// The size of an HTTP/2 stream's receive window. It grows while the window holds the sender back,
/// and not the line or the receiver. Pure.
package struct GrowingWindow {
    package static let bytesMax: Int = 16 << 20
    /// About the longest round trip. A window that lasts longer is large enough.
    private static let periodMilliseconds: UInt64 = 250

    private let initialBytes: Int
    package private(set) var bytes: Int
    private var periodStart: MonotonicTime?
    private var passedBytes: Int = 0

    package init(_ bytes: Int32) {
        initialBytes = Int(bytes)
        self.bytes = Int(bytes)
    }

    /// What `grant` has allowed so far.
    package var grantedBytes: Int { bytes - initialBytes }

    /// Notes bytes that the receiver has taken. Returns whether the window has grown, which it does
    /// only by what `grant` allows.
    package mutating func pass(_ count: Int, now: MonotonicTime, grant: (Int) -> Bool) -> Bool {
        let start: MonotonicTime = periodStart ?? now
        guard now.milliseconds(since: start) <= Self.periodMilliseconds else {
            // These bytes may have waited for the receiver, so they say nothing about the line.
            (periodStart, passedBytes) = (now, 0)
            return false
        }
        (periodStart, passedBytes) = (start, passedBytes + count)
        guard passedBytes >= bytes / 4 * 3, bytes < Self.bytesMax else { return false }
        (periodStart, passedBytes) = (now, 0)
        for wanted in [8, 2].map({ min($0 * bytes, Self.bytesMax) }) where grant(wanted - bytes) {
            bytes = wanted
            return true
        }
        return false
    }
}

extension Exchange {
    /// Widens the window of one of its streams, if these consumed bytes show the need.
    func adjust(_ window: inout GrowingWindow, of stream: AnyObject, after count: Int) {
        guard window.pass(count, now: .now(), grant: { worker.budget.grant($0, to: namespace) })
        else { return }
        HTTP2Window(of: stream)?.widen(to: window.bytes)
    }
}
