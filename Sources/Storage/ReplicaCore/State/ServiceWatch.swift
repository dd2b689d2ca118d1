/// Whether a replica is in touch with its cluster.
struct ServiceWatch {
    /// Since the last tick the leader was heard or, at the leader, any member.
    var hasHeard: Bool = false
    var silentTicks: UInt64 = 0
    var isOut: Bool = false
    /// Out of service only because it has not met its cluster since it started.
    var isStarting: Bool = false
    /// Out of service for good, and this process has said why.
    var isConflictNoted: Bool = false
    /// While out of service: an entry that a quorum has shown to be the newest. Not applied yet.
    var resumeIndex: UInt64?

    func check(applied: UInt64) throws(BrokenInvariant) {
        try require(
            isOut || !isStarting && resumeIndex == nil, "a replica in service waits for no index")
        try require(resumeIndex ?? .max > applied, "service resumes once its index is applied")
    }
}
