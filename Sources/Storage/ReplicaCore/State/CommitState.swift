import Basics
import Keyspace

/// When the keyspace's buffer goes to its file.
struct CommitState {
    /// After a commit has met a full disk.
    private static let retryMilliseconds: UInt64 = 1_000

    /// When the commit began that the environment has yet to report.
    private(set) var runningSince: MonotonicTime?
    /// The next commit is due at once, and the log may go up to what it has written.
    var isLogWaiting: Bool = false
    /// The same holds for the commit that runs.
    private var releasesLog: Bool = false
    /// The next commit is due at once.
    var isRequested: Bool = false
    /// Of the entries that were applied since the last commit began. A start holds them in memory,
    /// however little they have changed.
    var tailBytes: Int = 0
    /// When the buffer was first seen to hold what no commit has taken.
    private var filledSince: MonotonicTime?
    private var pausedUntil = MonotonicTime(nanoseconds: 0)

    /// - Parameter milliseconds: how long a change may wait.
    mutating func isDue(
        _ load: BufferLoad, _ rules: BufferRules, milliseconds: UInt64, now: MonotonicTime
    ) -> Bool {
        filledSince = load.bytes == 0 ? nil : filledSince ?? now
        guard runningSince == nil, now >= pausedUntil else { return false }
        return isLogWaiting || isRequested || load.isPressing || load.committingBytes > 0
            || max(load.bytes, tailBytes) >= rules.commitBytes
            || filledSince.map { now.milliseconds(since: $0) >= milliseconds } ?? false
    }

    mutating func begin(at now: MonotonicTime) {
        assert(runningSince == nil, "one commit runs at a time")
        (runningSince, filledSince, isRequested, tailBytes) = (now, nil, false, 0)
        releasesLog = exchange(&isLogWaiting, with: false)
    }

    /// Returns whether the log has waited for this commit.
    mutating func end() -> Bool {
        runningSince = nil
        return exchange(&releasesLog, with: false)
    }

    mutating func endWithoutRoom(at now: MonotonicTime) {
        isLogWaiting = end() || isLogWaiting
        pausedUntil = now.advanced(milliseconds: Self.retryMilliseconds)
    }

    func check() throws(BrokenInvariant) {
        try require(!releasesLog || runningSince != nil, "only a commit that runs releases the log")
    }
}
