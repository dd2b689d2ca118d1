public import Basics

/// How far a replica's log is kept for the archive: until the archive has it, but a few minutes at
/// most.
///
/// Followers keep theirs too, for who leads next. Where each host has a folder of its own they do
/// not see what the leader has archived; then, and when nobody can write to the folder, the time
/// counts.
public struct LogHold: Sendable {
    public static let milliseconds: UInt64 = 300_000

    /// The first one is the newest that is old enough, if there is any.
    private var looks: [(time: MonotonicTime, applied: UInt64)] = []

    public init() {}

    /// Notes where the replica is; every few seconds.
    public mutating func note(applied: UInt64, now: MonotonicTime) {
        looks.append((now, applied))
        while looks.count > 1, now.milliseconds(since: looks[1].time) >= Self.milliseconds {
            looks.removeFirst()
        }
    }

    /// Where the replica was a few minutes ago; 0 as long as it has not been looked at for that
    /// time. The folder of the host that led before may lack the end of what came since.
    public var begin: UInt64 { spansHold ? looks[0].applied : 0 }

    private var spansHold: Bool {
        guard let first = looks.first, let last = looks.last else { return false }
        return last.time.milliseconds(since: first.time) >= Self.milliseconds
    }

    /// The last entry that the log may let go of.
    ///
    /// - Parameter archived: the last one in the archive.
    public func releasable(archived: UInt64) -> UInt64 {
        max(archived, begin)
    }
}
