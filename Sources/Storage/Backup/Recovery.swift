import Basics
public import Keyspace
import KeyspaceInspection
import Raft
import WriteAheadLog

/// The state of one replica's directory, saved from its files while it does not run: what
/// `martlet store recover` makes a new cluster of when a majority is gone for good.
public struct Recovery: Sendable {
    public var replica: String
    /// Whether entries that the replica does not know to be committed are left out.
    public var committedOnly: Bool

    public init(replica: String, committedOnly: Bool) {
        self.replica = replica
        self.committedOnly = committedOnly
    }

    public struct Recovered: Sendable {
        /// A snapshot file to seed replicas from.
        public var path: String
        public var header: SnapshotHeader
        /// What it was made from.
        public var base: String
        /// Entries known to be committed, and entries that may or may not have been.
        public var committed: UInt64
        public var uncertain: UInt64
        public var notes: [String]
        /// Whether damage has cost entries, or the state is known to differ. The notes say which.
        public var isPartial: Bool
    }

    /// - Parameter scratch: an empty folder for what is made on the way.
    public func run(scratch: String) throws(BackupError) -> Recovered {
        var log = try ReplicaLog.scan(replica + "/log", .goOn)
        let (base, baseText, found) = try saveBase(log, scratch)
        var notes = found
        var isPartial: Bool = FolderContent.exists(replica + "/diverged")
        if isPartial {
            notes.append(
                "\(replica) had a state that differed from the other replicas', and waited for"
                    + " theirs: compare what follows with what you know")
        }
        let directory = scratch + "/keyspace"
        let baseHeader = try Backup.keyspace { () throws(KeyspaceError) in
            try SnapshotFile.restore(base, into: directory)
        }
        guard baseHeader.index > 0 || !log.isGivenUp else {
            throw BackupError(
                "\(replica) lost its keyspace, and waits for the state of another member; recover"
                    + " that one, or save what is intact here with: martlet dump \(replica) repair"
                    + " NEW-DIR --yes")
        }
        if let damage = log.damage.first {
            if log.isMissingNothing(ifApplied: baseHeader.index) {
                notes.append("\(damage.error): no data is missing")
            } else {
                log = try ReplicaLog.scan(replica + "/log", .stop)
                notes.append("\(damage.error): the entries from there on are not used")
                isPartial = true
            }
        }
        let state = try Backup.keyspace { () throws(KeyspaceError) in
            try Keyspace.open(directory: directory)
        }
        defer { state.stop() }
        let commit = max(log.hardState.commit, baseHeader.index)
        let limit = committedOnly ? commit : .max
        var replay = Replay(state, goal: .everything)
        try replay.take(
            log.entries.filter { $0.index > state.appliedIndex && $0.index <= limit },
            from: replica + "/log")
        try replay.finish()
        if !isPartial, state.appliedIndex < commit {
            notes.append("the log ends before its committed entry \(commit)")
        }
        let clusterID = log.clusterID
        let path = scratch + "/recovered.snapshot"
        let header = try Backup.keyspace { () throws(KeyspaceError) in
            try SnapshotFile.save(
                state.snapshot(
                    clusterID: clusterID, createdMilliseconds: WallTime.nowMilliseconds()),
                to: path)
        }
        return Recovered(
            path: path, header: header, base: baseText, committed: min(commit, header.index),
            uncertain: header.index - min(commit, header.index), notes: notes,
            isPartial: isPartial || header.index < commit)
    }

    /// The keyspace file if it can be trusted and every record in it is intact, else the newest
    /// snapshot file that is.
    private func saveBase(
        _ log: ReplicaLog, _ scratch: String
    ) throws(BackupError) -> (path: String, text: String, notes: [String]) {
        var notes: [String] = []
        let path = scratch + "/base.snapshot"
        do throws(KeyspaceError) {
            guard let reason = try saveKeyspace(log, to: path) else {
                return (path, replica + "/keyspace", notes)
            }
            notes.append("\(replica)/keyspace \(reason): it is not used")
        } catch {
            notes.append("\(replica)/keyspace is not used: \(error.message)")
        }
        for name in try FolderContent.names(replica + "/snapshots").reversed()
        where name.hasSuffix(".snapshot") {
            let file = "\(replica)/snapshots/\(name)"
            do throws(KeyspaceError) {
                try SnapshotFile.verify(file)
                return (file, file, notes)
            } catch {
                notes.append("\(file) is not used: \(error.message)")
            }
        }
        guard log.entries.first?.index == 1 else {
            throw BackupError(
                "\(replica) holds no state to begin with: \(notes.joined(separator: "; "))"
                    + "; save what is intact with: martlet dump \(replica) repair NEW-DIR --yes")
        }
        // The whole history is in the log: an empty keyspace is the beginning.
        try saveEmpty(log.clusterID, scratch, to: path)
        return (path, replica + "/log alone", notes)
    }

    /// Why the keyspace is of no use; nil when it is saved.
    private func saveKeyspace(
        _ log: ReplicaLog, to path: String
    ) throws(KeyspaceError) -> String? {
        let place = replica + "/keyspace"
        guard FolderContent.exists(place + "/" + Keyspace.fileName) else { return "is missing" }
        if let damage: String = try KeyspaceMark.read(directory: place)?.damage {
            return "is damaged (\(damage))"
        }
        try UnfinishedChange.rollBack(in: place)
        guard try KeyspaceAudit.run(directory: place) != .empty else { return "is empty" }
        let inspector = try KeyspaceInspector(directory: place, replica: replica)
        let header = try SnapshotFile.save(
            inspector.snapshot(clusterID: log.clusterID), to: path)
        if let first = log.entries.first, first.index > header.index + 1 {
            return "ends before the log begins"
        }
        return nil
    }

    private func saveEmpty(
        _ clusterID: UInt64, _ scratch: String, to path: String
    ) throws(BackupError) {
        let directory = scratch + "/empty"
        try FolderContent.make(directory)
        try Backup.keyspace { () throws(KeyspaceError) in
            let empty = try Keyspace.open(directory: directory)
            defer { empty.stop() }
            try SnapshotFile.save(empty.snapshot(clusterID: clusterID), to: path)
        }
    }
}
