import Basics
import Keyspace
import Raft
import WriteAheadLog

/// Snapshot files and transfers under way.
struct SnapshotState {
    /// What the disk lets the log grow to between snapshots.
    let logBytesMax: UInt64
    var logBytes: UInt64 = 0
    /// The least that the log has held since the last snapshot began; at most `logBytes`.
    var logBytesAtLast: UInt64 = 0
    /// What the keyspace held when the log had grown by enough to ask; nil until then.
    var dataBytes: UInt64?
    /// Made since the last one.
    var changes = 0
    /// What the deltas since the last one stand for, which a rebuild writes too.
    var omittedBytes: UInt64 = 0
    var isSaving = false
    /// Whether a snapshot file and the log can rebuild the keyspace, once the held marks are given.
    var isLogCovered: Bool = true
    /// No snapshot is taken for that reason before this tick.
    var coverAtTick: UInt64 = 0
    /// Of snapshot files and commits, rising: the log gets each once what stands before it is
    /// archived, and keeps that so long.
    var heldMarks: [SnapshotMark] = []
    /// The log may begin behind this entry. No held or installing snapshot is newer.
    var markedIndex: UInt64 = 0
    /// Peers that a snapshot is on its way to, each once.
    var sending: [UInt64] = []
    /// Files from peers that Raft has been told of, by index. Empty after a round.
    var received: [UInt64: (path: String, header: SnapshotHeader)] = [:]
    /// Its mark is on the way through the log. Never at a leader.
    var installing: Installing?

    struct Installing {
        var meta: SnapshotMeta
        var path: String
        var header: SnapshotHeader
    }

    mutating func beginSaving() {
        isSaving = true
        beginCounting()
    }

    /// The log's growth counts from here.
    mutating func beginCounting() {
        logBytesAtLast = logBytes
        dataBytes = nil
        (changes, omittedBytes) = (0, 0)
    }

    /// A snapshot file or the keyspace's is synced up to the mark.
    mutating func hold(_ mark: SnapshotMark) {
        heldMarks.append(mark)
        if !Mutant.isOn(.savedSnapshotUnmarked) { markedIndex = max(markedIndex, mark.index) }
    }

    func check() throws(BrokenInvariant) {
        try require(logBytesAtLast <= logBytes, "the log's growth is not negative")
        try require(
            zip(heldMarks, heldMarks.dropFirst()).allSatisfy { $0.index <= $1.index },
            "snapshot marks are held in order")
        try require(
            max(heldMarks.last?.index ?? 0, installing?.meta.index ?? 0) <= markedIndex,
            "a snapshot that the log may begin behind is protected from removal")
        try require(sending.isUnique { $0 }, "a member is sent one snapshot at a time")
    }
}
