/// Decides when the parts of a backup that has no manifest may be forgotten.
///
/// A writer that fails leaves such parts. But so does a finished backup whose manifest is lost, or
/// is missing only for a while, and its volumes can still be read. Times are seconds since 1970.
package struct StrayParts {
    private let lastFinished: Int64
    private let now: Int64
    private let reachSeconds: UInt64

    /// - Parameters:
    ///   - lastFinished: the time of the last backup that was finished before this turn.
    ///   - reachSeconds: how far back backups are kept; 0 keeps all.
    package init(lastFinished: Int64, now: Int64, reachSeconds: UInt64) {
        (self.lastFinished, self.now, self.reachSeconds) = (lastFinished, now, reachSeconds)
    }

    /// True if the backup of this time cannot have been finished, or would have expired by now.
    package func mayForget(partOf time: Int64) -> Bool {
        time > lastFinished || reachSeconds > 0 && now - time >= reachSeconds
    }
}
