import Backup
import Basics
import Glibc
import Host
import Keyspace
import KeyspaceInspection

/// Gets at the keyspace or the snapshot of a place. Errors name the place, not a temporary file.
extension Place {
    /// Calls `body` with a folder that LMDB can open. Where no table of readers can be joined, that
    /// is a temporary one with a link, so that nothing is created beside the file.
    func withKeyspace<Value>(_ body: (String) throws -> Value) throws -> Value {
        if !isLive, try UnfinishedChange.exists(in: Files.folder(of: file)) {
            return try withRolledBackCopy(body)
        }
        guard let lockFile, unsafe access(lockFile, W_OK) == 0 else {
            guard let real = Files.resolved(file) else { return try body(keyspacePath) }
            if isLive { throw DumpError("\(file) is in use, and its lock.mdb is not writable") }
            return try TemporaryFolder.use { folder in
                let link: String = "\(folder)/\(Keyspace.fileName)"
                try Files.symbolicLink(link, to: real)
                return try naming(link, as: file) { try body(folder) }
            }
        }
        let given: String = Files.folder(of: file)
        return try body(Files.exists(given + "/lock.mdb") ? given : Files.folder(of: lockFile))
    }

    /// For a replica that ended in the middle of a large change.
    private func withRolledBackCopy<Value>(_ body: (String) throws -> Value) throws -> Value {
        try TemporaryFolder.use(orElse: ["/var/tmp"]) { folder in
            try copyKeyspace(into: folder)
            try UnfinishedChange.rollBack(in: folder)
            return try naming("\(folder)/\(Keyspace.fileName)", as: file) { try body(folder) }
        }
    }

    func copyKeyspace(into folder: String) throws {
        try HostProgram.output(
            "cp", ["--no-preserve=mode", "--", file, "\(folder)/\(Keyspace.fileName)"],
            within: HostProgram.bulkDeadline)
    }

    /// The replica whose keyspace this is, if that has a log.
    var owner: String? {
        guard kind == .replica || kind == .keyspace else { return nil }
        let replica: String = kind == .replica ? path : Files.folder(of: file) + "/.."
        let own: String = "\(replica)/keyspace/\(Keyspace.fileName)"
        return Files.resolved(file) == Files.resolved(own) && Files.isDirectory(replica + "/log")
            ? replica : nil
    }

    /// The entries after this one that the keyspace's replica is known to have applied.
    func entries(after index: UInt64) -> ClosedRange<UInt64>? {
        guard kind == .replica || kind == .keyspace,
            let note = try? AppliedNote.read(directory: Files.folder(of: file)), note.index > index
        else { return nil }
        return index + 1...note.index
    }

    /// Opens the keyspace, with what its replica has applied since the file's last commit.
    func inspector() throws -> KeyspaceInspector {
        try withKeyspace { try KeyspaceInspector(directory: $0, replica: owner) }
    }

    /// Calls `body` with a snapshot file: the place itself, or a copy of the one in a backup.
    ///
    /// - Parameter takesPart: whether the part before a backup's damage will do.
    func withSnapshot<Value>(takesPart: Bool = false, _ body: (String) throws -> Value) throws
        -> Value
    {
        guard kind == .backup else { return try body(file) }
        return try TemporaryFolder.use { folder in
            let pieces: ChunkedFile.Pieces = try snapshotPieces()
            var hasPart: Bool = false
            let copy: String = folder + "/snapshot"
            try ChunkedFile.save(copy) { () throws(KeyspaceError) in
                defer { hasPart = true }
                return takesPart && hasPart ? try? pieces() : try pieces()
            }
            return try naming(copy, as: snapshotName) { try body(copy) }
        }
    }

    /// Of a snapshot or a backup.
    func search() throws -> SnapshotSearch {
        guard kind == .backup else { return try SnapshotSearch(file) }
        return try SnapshotSearch(snapshotName, pieces: try snapshotPieces())
    }

    /// The text of `pki/secrets.keys` in a backup, or in the data directory of a replica.
    func secretsKeys() throws -> String? {
        if kind == .replica || kind == .keyspace {
            return try Files.readTextIfPresent(Files.folder(of: file) + "/../../pki/secrets.keys")
        }
        guard kind == .backup, let reader = try backup(at: .key("secrets.keys")) else { return nil }
        var bytes: Bytes = []
        while let piece = try reader.nextPiece() { bytes += piece }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Writes what is intact of the keyspace or of the snapshot file into a new snapshot file.
    ///
    /// - Parameters:
    ///   - others: more snapshot files of the cluster, in which to look for lost changes.
    ///   - damaged: called with the damaged places of a snapshot file.
    func salvage(
        to target: String, also others: [String] = [],
        damaged: (SnapshotSurvey.Damage) -> Void = { _ in }
    ) throws -> Salvage {
        let now = WallTime.nowMilliseconds()
        guard kind == .replica || kind == .keyspace else {
            let (survey, salvage) = try withSnapshot(takesPart: true) {
                try SnapshotSurvey.salvage($0, createdMilliseconds: now, to: target)
            }
            survey.damage.forEach(damaged)
            return salvage
        }
        return try withKeyspace { folder in
            let scan = try KeyspaceScan(directory: folder)
            let log = try? ReplicaLog.scan(path + "/log", .goOn)
            return try scan.salvage(
                try scan.verify(),
                elsewhere: Source.files(in: path + "/snapshots", suffix: ".snapshot")
                    + others,
                clusterID: log?.clusterID ?? 0, createdMilliseconds: now, to: target)
        }
    }

    var canBeSalvaged: Bool { [.replica, .keyspace, .snapshot, .backup].contains(kind) }

    /// The text of an error about a file that may have been decrypted or decompressed.
    func text(of error: any Error) -> String { "\(error)".replacing(file, with: path) }

    private var snapshotName: String { "the snapshot in \(path)" }

    /// Only volumes and their list follow the snapshot, so the search ends there.
    private func backup(at wanted: BackupFile.Member) throws -> BackupReader? {
        let reader = try BackupReader(file)
        while let member = try reader.nextMember() {
            if member == wanted { return reader }
            if member == .snapshot { break }
        }
        return nil
    }

    private func snapshotPieces() throws -> ChunkedFile.Pieces {
        guard let reader = try backup(at: .snapshot) else {
            throw DumpError("\(path) lacks its snapshot")
        }
        return { () throws(KeyspaceError) in
            do { return try reader.nextPiece() } catch {
                throw KeyspaceError(.badSnapshot, text(of: error))
            }
        }
    }

    private func naming<Value>(_ temporary: String, as name: String, _ body: () throws -> Value)
        throws -> Value
    {
        do { return try body() } catch let error as KeyspaceError {
            throw KeyspaceError(error.code, error.message.replacing(temporary, with: name))
        }
    }
}
