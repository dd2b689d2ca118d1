import Basics
import Keyspace
import WriteAheadLog

/// A directory that was restored for one of several members, until they have agreed on an id.
extension ReplicaDirectory {
    private var restoreRecord: String { path + "/restored" }
    /// Keeps the data while the directory is laid out again.
    private var restoredSnapshot: String { path + "/restored.snapshot" }

    public var awaitsAgreement: Bool { FileSystem.exists(restoreRecord) }

    /// A restore calls this with an empty record, before it seeds the directory.
    public func store(_ record: RestoreAgreement.Record) throws(ReplicaFailure) {
        try write(record.encoded(), to: restoreRecord)
    }

    /// Nil if the replica needs no agreement, as when an earlier release has run it.
    package func readRestoreRecord() throws(ReplicaFailure) -> RestoreAgreement.Record? {
        let record: RestoreAgreement.Record? = try read(
            restoreRecord, "restore", RestoreAgreement.Record.init(decoding:))
        guard let record, !FileSystem.exists(restoredSnapshot) else { return record }
        return try hasRun() ? nil : record
    }

    private func hasRun() throws(ReplicaFailure) -> Bool {
        var hasRun: Bool = false
        do throws(LogError) {
            _ = try LogScan.scan(
                DirectoryLogFiles(path: log, isReadOnly: true), clusterID: nil,
                visit: { record, _, _ in
                    if case .entry = record { hasRun = true }
                    return nil
                })
        } catch {
            throw ReplicaFailure(wrapping: error)
        }
        return try snapshotIndexes().count > 1 || hasRun
    }

    /// The snapshot that the restore has left.
    private func seedFile() throws(ReplicaFailure) -> String {
        if FileSystem.exists(restoredSnapshot) { return restoredSnapshot }
        guard let index: UInt64 = try snapshotIndexes().first else {
            throw ReplicaFailure(.corrupt, "\(snapshots) is empty; restore the snapshot again")
        }
        return snapshot(index: index)
    }

    /// The members as the restore was told of them, which are the same in all their directories.
    package func restoredMembers() throws(ReplicaFailure) -> [ReplicaMember] {
        do {
            return try ClusterMembers(decoding: SnapshotFile.header(seedFile()).membership).members
        } catch {
            throw ReplicaFailure(wrapping: error)
        }
    }

    /// Lays the directory out again under the agreed id. It can be repeated after a crash.
    package func reseed(clusterID: UInt64, name: String) throws(ReplicaFailure) {
        let members: [ReplicaMember] = try restoredMembers()
        try FileSystem.rename(seedFile(), restoredSnapshot)
        try FileSystem.syncDirectory(path)
        for file in try logFiles() + snapshotIndexes().map(snapshot(index:)) {
            try FileSystem.remove(file)
        }
        do { try removeKeyspace() } catch { throw ReplicaFailure(wrapping: error) }
        try ReplicaOpening.seed(
            directory: path, snapshot: restoredSnapshot, clusterID: clusterID, name: name,
            members: members)
    }

    /// The snapshot goes first: a record without it never makes a used directory start over.
    package func endAgreement() throws(ReplicaFailure) {
        for file in [restoredSnapshot, restoreRecord] where FileSystem.exists(file) {
            try FileSystem.remove(file)
            try FileSystem.syncDirectory(path)
        }
    }
}
