import Basics

/// How far a replica is that lost a part of its log to damage.
struct LostTailRecovery {
    enum State { case idle, asked, reached }

    /// Set by the answer to the write.
    let state = Locked(State.idle)
    /// A snapshot file was begun when everything was here again.
    var isSaving = false
    /// That file is in place. Both are false unless a tail is lost.
    var isSaved = false

    func check(hasLostTail: Bool, _ snapshots: SnapshotState) throws(BrokenInvariant) {
        guard isSaving || isSaved else { return }
        try require(
            hasLostTail && state.withLock { $0 == .reached },
            "a repair's snapshot follows its write, and counts for that repair alone")
        try require(!isSaving || snapshots.isSaving, "a repair waits only for a running snapshot")
    }
}
