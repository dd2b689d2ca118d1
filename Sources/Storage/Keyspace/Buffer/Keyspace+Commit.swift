package import Basics
import Host

/// How the changes that wait in memory get to the file.
extension Keyspace {
    public var bufferRules: BufferRules { options.buffer }

    public var bufferLoad: BufferLoad {
        var load: BufferLoad = readers.withFile { $0.load } ?? BufferLoad()
        if load.endsCompaction, compactionWaiters.isAwaited { load.isPressing = true }
        return load
    }

    /// Where a start after a power cut would find the keyspace; nil once it is stopped.
    public var committedState: State? { readers.withFile { $0.filed.state } }

    /// Sets the changes so far aside for `finishCommit`, without waiting for the disk. Returns
    /// whether there is anything to commit.
    @discardableResult
    public func beginCommit() -> Bool {
        journal.withLock { $0?.endSegment() }
        return backlog.withLock { _ in readers.withFile { $0.freeze() } ?? false }
    }

    /// Writes and syncs what `beginCommit` has set aside. Changes and reads go on meanwhile.
    public func finishCommit() throws(KeyspaceError) {
        try withOpenFile { file throws(KeyspaceError) in
            try file.writeFrozen()
            let index: UInt64 = file.filed.state.appliedIndex
            // A segment that stays is harmless, and goes after the next start.
            for path in journal.withLock({ $0?.release(through: index) ?? [] }) {
                try? Files.unlinkIfPresent(path)
            }
        }
    }

    /// Makes all that was applied before the call durable. Any thread may call it. A failure other
    /// than a full disk is fatal (exit 70).
    public func sync() throws(KeyspaceError) {
        guard options.buffer.defersCommits else {
            return try withOpenFile { file throws(KeyspaceError) in try file.sync() }
        }
        // A layer that is frozen after the first step holds all that came before the call.
        try finishCommit()
        if beginCommit() { try finishCommit() }
    }

    /// From now on, an `AppliedNote` follows the applied entries, and `addToJournal` has effect.
    public func beginNotingApplied() throws(KeyspaceError) {
        let state: State = state
        try appliedNote.withLock { note throws(KeyspaceError) in
            note = try AppliedNoteFile(
                directory: directory, index: state.appliedIndex, term: state.appliedTerm)
        }
        guard options.buffer.defersCommits else { return }
        try journal.withLock { journal throws(KeyspaceError) in
            journal = try Journal(directory: directory, applied: state.appliedIndex)
        }
    }

    /// Copies committed entries to the `Journal`, before they are applied.
    ///
    /// - Parameter payloads: their commands, encoded.
    package func addToJournal(_ batch: [AppliedEntry], payloads: [Bytes]) {
        journal.withLock { $0?.append(batch, payloads: payloads) }
    }

    /// The only voter has applied all that it ever acknowledged: see `AppliedNote.isComplete`.
    package func noteCaughtUp() { appliedNote.withLock { $0?.scope = .thisBoot } }

    /// No further entry will be applied, so a note that is complete stays so after a reboot.
    package func noteLastEntry() {
        appliedNote.withLock { if $0?.scope != nil { $0?.scope = .forGood } }
    }

    /// Empties the buffer for a writer that cannot go on otherwise. It holds the backlog's lock.
    func commitAll(_ file: BufferedFile, pulse: Pulse?) throws(KeyspaceError) {
        try file.writeFrozen { pulse?.beat() }
        if file.freeze() { try file.writeFrozen { pulse?.beat() } }
    }

    private func withOpenFile(
        _ body: (BufferedFile) throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) {
        let removed: Int64? = try readers.withFile { file throws(KeyspaceError) in
            try readers.noting { () throws(KeyspaceError) in try body(file) }
            return file.filed.compactDone
        }
        guard let removed else { throw .closed }
        compactionWaiters.reached(removed)
    }
}
