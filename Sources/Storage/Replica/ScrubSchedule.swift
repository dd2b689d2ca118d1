public import Basics
public import Keyspace

/// What the scrubber reads when: pass after pass over log and keyspace.
///
/// A pass begins with the log. The keyspace is spread over two thirds of the time in which
/// everything is to be read. A slice takes 100 ms at most, and may read less than its share: then
/// the next one comes the sooner, without a pause if the disk is slower than the plan. The next
/// pass begins when the time of this one is over.
public struct ScrubSchedule: Sendable {
    /// At least so many bytes a second, so that small files are done soon.
    private static let bytesPerSecondMin = 256 << 10

    private struct Pass {
        let begun: MonotonicTime
        let bytesPerSecond: Int
        var scrubber = Scrubber()
        var isLate = false

        /// When the plan has come to where the scrubber is.
        var due: MonotonicTime {
            begun.advanced(
                milliseconds: UInt64(scrubber.report.bytes) * 1000 / UInt64(bytesPerSecond))
        }
    }

    private let seconds: UInt64
    private var pass: Pass?
    /// When the next slice is due; nil is never.
    public private(set) var next: MonotonicTime?
    /// What the newest pass has read of the keyspace.
    public private(set) var report = Scrubber.Report()

    /// - Parameter seconds: everything is read once in this time; 0 is never.
    public init(seconds: UInt64, now: MonotonicTime) {
        self.seconds = seconds
        // A replica that has just started has other things to do.
        next = seconds == 0 ? nil : now.advanced(milliseconds: seconds * 50)
    }

    /// Reads the next slice, if it is due. True once in a pass whose time is over before its end.
    ///
    /// - Parameter keyspace: nil while the replica has none.
    public mutating func turn(
        _ keyspace: Keyspace?, now: () -> MonotonicTime, scrubLog: () -> Void
    ) -> Bool {
        let time = now()
        guard let due = next, time >= due else { return false }
        guard let keyspace else {
            next = time.advanced(milliseconds: 1000)
            return false
        }
        if pass == nil { scrubLog() }
        var current = pass ?? Pass(begun: time, bytesPerSecond: bytesPerSecond(of: keyspace))
        // Of damage the keyspace has told the core, which ends.
        let step = try? current.scrubber.step(
            keyspace, bytesMax: current.bytesPerSecond, now: now)
        let goesOn = step ?? false
        report = current.scrubber.report
        let end = current.begun.advanced(milliseconds: seconds * 1000)
        let isNewlyLate = !current.isLate && now() > end
        if isNewlyLate { current.isLate = true }
        pass = goesOn ? current : nil
        next = goesOn ? current.due : end
        return isNewlyLate
    }

    private func bytesPerSecond(of keyspace: Keyspace) -> Int {
        Self.bytesPerSecond(of: keyspace.fileUsage().bytesInUse, in: seconds)
    }

    /// So that a pass takes two thirds of its time.
    public static func bytesPerSecond(of bytesInUse: Int64, in seconds: UInt64) -> Int {
        max(Int(bytesInUse) / Int(max(1, seconds * 2 / 3)), bytesPerSecondMin)
    }
}
