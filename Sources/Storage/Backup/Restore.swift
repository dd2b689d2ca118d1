import Basics
public import Keyspace
import Raft
package import Store

/// Works out the snapshot that a new cluster begins with: a saved one as it is, or what the
/// archive of the log makes of it.
public struct Restore: Sendable {
    /// A snapshot file, or a folder of such files of which the best is taken.
    public var source: String
    /// Folders of archive files.
    public var archives: [String]
    public var goal: RestoreGoal
    /// Revisions to leave out, so that none is used twice.
    public var bumpRevision: Int64 = 0
    /// The bump is repeated until the revision is in a later multiple of it than this one.
    public var overtakenRevision: Int64 = 0
    public var marksCompacted = false
    /// The writes that keep the restored state from making ended credentials valid again.
    package var revocations: (@Sendable (Keyspace) throws -> [Operation])?

    public init(source: String, archives: [String], goal: RestoreGoal) {
        self.source = source
        self.archives = archives
        self.goal = goal
    }

    /// What the new cluster begins with.
    public struct Prepared: Sendable {
        /// A file to seed replicas from.
        public var path: String
        public var header: SnapshotHeader
        /// The snapshot file that it was made from.
        public var base: String
        /// Entries of the log that were applied to it.
        public var replayed: UInt64 = 0
        /// Time of the last of them, milliseconds since 1970; 0 when they say nothing of it.
        public var milliseconds: UInt64 = 0
        /// That of the first one behind them, if a time was asked for. Far from it, the clock was
        /// set.
        public var nextMilliseconds: UInt64?
        /// What was added to the revision.
        public var bump: Int64 = 0
        /// What the person should know.
        public var notes: [String] = []
        /// Whether a damaged or misnamed file was left out. The notes name it.
        public var hasSkippedFiles: Bool = false
        /// Why writes that were asked for may be missing; nil if the goal was reached.
        public var shortfall: Shortfall?
        /// Files that were left out, with the entry that each reaches to if that is known.
        var skipped: [(path: String, index: UInt64?)] = []
    }

    public enum Shortfall: Sendable, Hashable {
        /// A damaged or misnamed file may hold later writes.
        case unusable(path: String)
        /// Nothing is known of the time after this one, in milliseconds since 1970.
        case archiveEnds(milliseconds: UInt64)
    }

    /// - Parameter scratch: an empty folder for what is made on the way.
    public func prepare(scratch: String) throws(BackupError) -> Prepared {
        var prepared = try chooseSnapshot()
        let isAsSaved: Bool = goal == .snapshot && bumpRevision == 0 && !marksCompacted
        if isAsSaved, revocations == nil { return prepared }
        let directory = scratch + "/keyspace"
        let base = prepared.base
        _ = try Backup.keyspace { () throws(KeyspaceError) in
            try SnapshotFile.restore(base, into: directory)
        }
        let state = try Backup.keyspace { () throws(KeyspaceError) in
            try Keyspace.open(directory: directory)
        }
        defer { state.stop() }
        if goal != .snapshot { try replay(state, &prepared) }
        let behind: Int64 =
            bumpRevision > 0 ? overtakenRevision / bumpRevision - state.revision / bumpRevision : 0
        let (bump, marks) = (bumpRevision * (1 + max(0, behind)), marksCompacted)
        let saved: Int64 = state.revision
        try revoke(in: state)
        if isAsSaved, state.revision == saved { return prepared }
        let clusterID = prepared.header.clusterID
        let path = scratch + "/restored.snapshot"
        prepared.header = try Backup.keyspace { () throws(KeyspaceError) in
            try state.bumpRevision(
                by: max(0, saved + bump - state.revision), markCompacted: marks)
            return try SnapshotFile.save(
                state.snapshot(
                    clusterID: clusterID, createdMilliseconds: WallTime.nowMilliseconds()),
                to: path)
        }
        (prepared.path, prepared.bump) = (path, bump)
        return prepared
    }

    /// Takes one revision, if there are any.
    private func revoke(in state: Keyspace) throws(BackupError) {
        do {
            guard let writes: [Operation] = try revocations?(state), !writes.isEmpty else { return }
            let request = TransactionRequest(success: writes)
            let entry = AppliedEntry(
                index: state.appliedIndex + 1, term: state.appliedTerm,
                command: .transaction(request))
            for case .transaction(let result) in try state.apply([entry]) { _ = try result.get() }
        } catch {
            throw BackupError("cannot end the credentials that a restore makes invalid: \(error)")
        }
    }

    // MARK: The base

    private func chooseSnapshot() throws(BackupError) -> Prepared {
        guard FolderContent.isFolder(source) else {
            let path = source
            let header = try Backup.keyspace { () throws(KeyspaceError) in
                try SnapshotFile.verify(path)
            }
            if let reason = whyTooLate(header) { throw BackupError("\(path) \(reason)") }
            if let reason = try whatIsTooLate(header) { throw BackupError("\(path) \(reason)") }
            return Prepared(path: path, header: header, base: path)
        }
        var candidates: [(path: String, header: SnapshotHeader)] = []
        var tooLate: [(path: String, header: SnapshotHeader)] = []
        var notes: [String] = []
        var unreadable: [String] = []
        for name in try FolderContent.names(source) where name.hasSuffix(".snapshot") {
            let path = source + "/" + name
            do throws(KeyspaceError) {
                let header = try SnapshotFile.header(path)
                if whyTooLate(header) == nil {
                    candidates.append((path, header))
                } else {
                    tooLate.append((path, header))
                }
            } catch {
                notes.append("passed over: \(error.message)")
                unreadable.append(path)
            }
        }
        if let cluster = candidates.first?.header.clusterID,
            let late = try firstTooLate(of: cluster)
        {
            candidates.removeAll { $0.header.index >= late.index }
        }
        candidates.sort { $0.header.index > $1.header.index }
        for (place, (path, _)) in candidates.enumerated() {
            do throws(KeyspaceError) {
                let header = try SnapshotFile.verify(path)
                var prepared = Prepared(path: path, header: header, base: path)
                (prepared.notes, prepared.hasSkippedFiles) = (notes, !notes.isEmpty)
                prepared.skipped =
                    candidates[..<place].map { ($0.path, $0.header.index) }
                    + unreadable.filter { Self.revision(named: $0) ?? .max > header.revision }
                    .map { ($0, nil) }
                prepared.shortfall = prepared.skipped.first.map { .unusable(path: $0.path) }
                return prepared
            } catch {
                notes.append("passed over: \(error.message)")
            }
        }
        if let (path, header) = tooLate.min(by: { $0.header.index < $1.header.index }),
            let reason = whyTooLate(header)
        {
            notes.append("\(path) \(reason)")
        }
        let reasons = notes.isEmpty ? "" : " (\(notes.joined(separator: "; ")))"
        throw BackupError("\(source) holds no snapshot to begin with\(reasons)")
    }

    /// The revision in the name of a scheduled snapshot.
    private static func revision(named path: String) -> Int64? {
        path.split(separator: "-revision-").dropFirst().last.flatMap {
            Int64($0.dropLast(".snapshot".count))
        }
    }

    /// Why the goal lies before a snapshot; nil if it does not.
    private func whyTooLate(_ header: SnapshotHeader) -> String? {
        switch goal {
        case .revision(let target) where header.revision > target:
            "is of revision \(header.revision), after \(target)"
        case .time(let end) where header.createdMilliseconds > end:
            "was made at \(WallTime.text(milliseconds: header.createdMilliseconds)), after "
                + WallTime.text(milliseconds: end)
        default: nil
        }
    }

    /// The first archived entry from after the goal's time. Entries keep their order when the clock
    /// is set back; a snapshot that has this one may say that it was made before the goal.
    private func firstTooLate(
        of cluster: UInt64
    ) throws(BackupError) -> (index: UInt64, milliseconds: UInt64)? {
        guard case .time(let end) = goal else { return nil }
        for file in try archived() {
            // A file that is damaged or not ours is an error once its entries are to be applied.
            for entry in (try? file.entries(clusterID: cluster)) ?? [] where entry.kind == .normal {
                let time = Command.milliseconds(of: entry.payload)
                if time > end { return (entry.index, time) }
            }
        }
        return nil
    }

    /// What a snapshot holds from after the goal, although its time does not say so.
    private func whatIsTooLate(_ header: SnapshotHeader) throws(BackupError) -> String? {
        guard let late = try firstTooLate(of: header.clusterID), header.index >= late.index else {
            return nil
        }
        return "holds entry \(late.index), which was written at"
            + " \(WallTime.text(milliseconds: late.milliseconds)), after the time that was asked"
            + " for; the clock was set back since"
    }

    // MARK: The log behind it

    private func archived() throws(BackupError) -> [ArchiveFile] {
        var files: [ArchiveFile] = []
        for folder in archives {
            guard FolderContent.isFolder(folder) else {
                throw BackupError("\(folder) is no folder")
            }
            files += try ArchiveFile.all(in: folder)
        }
        return files.sorted { ($0.first, $0.last) < ($1.first, $1.last) }
    }

    private func replay(_ state: Keyspace, _ prepared: inout Prepared) throws(BackupError) {
        var replay = Replay(state, goal: goal)
        let from = state.appliedIndex
        let files = try archived()
        for folder in archives {
            for name in try ArchiveFile.namesPassedOver(in: folder) {
                prepared.notes.append("passed over: \(folder)/\(name) is not named as an archive")
                prepared.hasSkippedFiles = true
                prepared.skipped.append(("\(folder)/\(name)", nil))
            }
        }
        for file in files where file.last > from {
            if replay.isReached { break }
            try replay.take(
                try file.entries(clusterID: prepared.header.clusterID), from: file.path)
        }
        try replay.finish()
        prepared.replayed = state.appliedIndex - from
        prepared.milliseconds = replay.milliseconds
        prepared.nextMilliseconds = replay.nextMilliseconds
        let ahead: String? = prepared.skipped.first { path, index in
            index.map { $0 > state.appliedIndex }
                ?? (Self.revision(named: path) ?? .max > state.revision)
        }?.path
        prepared.shortfall = replay.isReached ? nil : ahead.map { .unusable(path: $0) }
        try check(state, replay, &prepared)
    }

    private func check(
        _ state: Keyspace, _ replay: Replay, _ prepared: inout Prepared
    ) throws(BackupError) {
        let places = archives.joined(separator: ", ")
        switch goal {
        case .revision(let target):
            guard state.revision >= target else {
                throw BackupError(
                    "the archive in \(places) ends at revision \(state.revision), before"
                        + " \(target)")
            }
            if state.revision > target {
                prepared.notes.append(
                    "revision \(target) lies within a commit, which is restored whole: it ends"
                        + " with revision \(state.revision)")
            }
        case .time(let end):
            if let (index, from, to) = replay.setBack {
                prepared.notes.append(
                    "the leader's clock was set back at entry \(index), from"
                        + " \(WallTime.text(milliseconds: from)) to"
                        + " \(WallTime.text(milliseconds: to)): times between came twice, and"
                        + " what came the second time counts as later than all of them")
            }
            let known: UInt64 = max(replay.milliseconds, prepared.header.createdMilliseconds)
            guard !replay.isReached, end > known else { return }
            prepared.shortfall = prepared.shortfall ?? .archiveEnds(milliseconds: known)
            let last =
                replay.milliseconds == 0
                ? "the snapshot" : WallTime.text(milliseconds: replay.milliseconds)
            prepared.notes.append(
                "nothing later than \(last) is archived in \(places): whether more was written"
                    + " before \(WallTime.text(milliseconds: end)) it does not say")
        case .snapshot, .everything: break
        }
    }
}
