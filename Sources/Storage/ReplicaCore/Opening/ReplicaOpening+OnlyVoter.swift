import Basics
import Keyspace
import Raft
import WriteAheadLog

/// The only voter has nobody to give back what its log has lost. It goes on if its keyspace and
/// journal have those entries.
extension ReplicaOpening {
    /// Is added to the names of a damaged log's segments.
    private static let damagedSuffix: String = ".damaged"

    /// A wrong state waits for the leader's instead.
    func replayJournal(onto keyspace: Keyspace) throws(KeyspaceError) {
        guard !FileSystem.exists(directory.diverged) else { return }
        try Journal.replay(
            directory: directory.keyspace, after: keyspace.appliedIndex, term: keyspace.appliedTerm
        ) { batch throws(KeyspaceError) in try keyspace.applyAtStart(batch) }
    }

    /// Whether the keyspace has every acknowledged write, whatever the log had. A learner may have
    /// later entries, of a term that would then be used again.
    func hasAllWrites(_ keyspace: Keyspace, _ note: AppliedNote?) throws -> Bool {
        guard let note, note.isComplete, note.index <= keyspace.appliedIndex else { return false }
        return try ClusterMembers(of: keyspace)?.members.count == 1
    }

    /// For a log that ends before the keyspace. It is lost, or was copied first from a running
    /// replica.
    func advance(
        _ log: WriteAheadLog, _ recovered: RecoveredLog, to keyspace: Keyspace
    ) throws -> State {
        _ = try directory.saveSnapshot(of: keyspace, clusterID: settings.clusterID)
        noteRepair(
            "the log in \(directory.log) ends at entry \(recovered.lastIndex), before the keyspace,"
                + " as after its loss or in a copy of a running replica: going on from the"
                + " keyspace's entry \(keyspace.appliedIndex)")
        return try restart(log, recovered.hardState, behind: keyspace)
    }

    /// Sets a damaged log aside and begins a new one. Throws `damage` if that could lose a write.
    func replaceLog(
        damage: LogError, behind keyspace: Keyspace, _ note: AppliedNote?
    ) throws -> State {
        let files: any LogFiles = settings.makeLogFiles(directory.log)
        let (tail, isWhole) = readTail(of: files, after: keyspace.appliedIndex)
        if isWhole {
            var replay: LogReplay? = try logReplay(onto: keyspace, nil)
            try replay?.run(tail)
        }
        // The log may have lost its newest segment as well, which only the note can show.
        let last: UInt64 = max(tail.lastIndex, note?.isOriginal == true ? note?.index ?? 0 : 0)
        guard keyspace.appliedIndex > 0,
            try isWhole && keyspace.appliedIndex >= last || hasAllWrites(keyspace, note)
        else { throw damage }
        _ = try directory.saveSnapshot(of: keyspace, clusterID: settings.clusterID)
        try setAside(files)
        noteRepair(
            "\(damage); no data is missing: the log's files are kept as *\(Self.damagedSuffix), and"
                + " a new log begins after entry \(keyspace.appliedIndex)")
        let log: WriteAheadLog = try openLog(applied: 0, 0, hasPeers: false).log
        return try restart(log, tail.hardState, behind: keyspace)
    }

    /// The readable entries after `applied`, as committed ones, and whether damage has spared them
    /// all. The only voter commits its whole log, unless the members change in it.
    private func readTail(
        of files: any LogFiles, after applied: UInt64
    ) -> (tail: RecoveredLog, isWhole: Bool) {
        var tail = RecoveredLog()
        func cut(behind index: UInt64) {
            while let last = tail.entries.last, last.index > index { tail.entries.removeLast() }
        }
        let survey: LogScan? = try? LogScan.survey(files, clusterID: settings.clusterID, cut: cut) {
            switch $0 {
            case .hardState(let state): tail.hardState.term = state.term
            case .snapshot(let mark): tail.previousIndex = mark.index
            case .entry(let entry):
                cut(behind: entry.index - 1)
                if entry.index > applied { tail.entries.append(entry) }
            case .lost: break
            }
        }
        tail.hardState.commit = tail.lastIndex
        let isSpared: Bool = survey?.isMissingNothing(ifApplied: applied) == true
        return (tail, isSpared && tail.entries.allSatisfy { $0.kind == .normal })
    }

    /// The oldest segment goes first, so that after a crash the rest still shows the log's end.
    private func setAside(_ files: any LogFiles) throws(LogError) {
        let names: [String] = try files.names()
        for name in names where name.hasSuffix(".spare") { try files.remove(name) }
        for name in names where name.hasSuffix(".wal") {
            let kept: String = name + Self.damagedSuffix
            if names.contains(kept) { try files.remove(kept) }
            try files.rename(name, to: kept)
            try files.syncDirectory()
        }
    }

    /// Empties the log behind the keyspace, of which a snapshot has been saved.
    private func restart(
        _ log: WriteAheadLog, _ known: HardState, behind keyspace: Keyspace
    ) throws -> State {
        let (index, term) = (keyspace.appliedIndex, keyspace.appliedTerm)
        let state: HardState =
            known.term >= term
            ? HardState(term: known.term, vote: known.vote, commit: index)
            : HardState(term: term, vote: 0, commit: index)
        try log.mark(SnapshotMark(index: index, term: term, isInstalled: true))
        try log.append(hardState: state, entries: [])
        try log.sync()
        log.close()
        let (reopened, recovered) = try openLog(applied: index, term, hasPeers: false)
        return (reopened, recovered, keyspace)
    }
}
