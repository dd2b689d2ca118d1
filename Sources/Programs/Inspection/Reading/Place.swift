import Backup
import Basics
import Glibc
import Keyspace

/// What PATH names.
struct Place {
    enum Kind {
        case replica, keyspace, snapshot, archive
        /// Of snapshots and archives.
        case folder
    }

    let path: String
    let kind: Kind

    init(_ path: String) throws {
        var path = path
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        self.path = path
        var status = stat()
        guard unsafe stat(path, &status) == 0 else {
            throw DumpError("\(path): \(unsafe String(cString: strerror(errno)))")
        }
        if status.st_mode & S_IFMT != S_IFDIR {
            kind = ArchiveFile(path: path) == nil ? .snapshot : .archive
        } else if Source.exists(path + "/" + Keyspace.fileName) {
            kind = .keyspace
        } else if Source.exists(path + "/keyspace") || Source.exists(path + "/log") {
            kind = .replica
        } else if !Source.files(in: path, suffix: ".snapshot").isEmpty
            || !Source.files(in: path, suffix: ".entries").isEmpty
        {
            kind = .folder
        } else {
            throw DumpError(
                "\(path) holds neither a replica nor snapshots\(Self.hint(path))")
        }
    }
}

extension Place {
    /// Where the keyspace of a replica is.
    var keyspacePath: String { kind == .replica ? path + "/keyspace" : path }

    /// Writes what is intact of the keyspace or of the snapshot file into a new snapshot file.
    ///
    /// - Parameter damaged: called with the damaged places of a snapshot file.
    func salvage(
        to target: String, damaged: (SnapshotSurvey.Damage) -> Void = { _ in }
    ) throws -> Salvage {
        let now = WallTime.nowMilliseconds()
        switch kind {
        case .replica, .keyspace:
            let scan = try KeyspaceScan(directory: keyspacePath)
            let log = try? ReplicaLog.scan(path + "/log", .goOn)
            return try scan.salvage(
                try scan.verify(),
                elsewhere: Source.files(in: path + "/snapshots", suffix: ".snapshot"),
                clusterID: log?.clusterID ?? 0, createdMilliseconds: now, to: target)
        case .snapshot:
            let (survey, salvage) = try SnapshotSurvey.salvage(
                path, createdMilliseconds: now, to: target)
            survey.damage.forEach(damaged)
            return salvage
        case .archive, .folder: preconditionFailure("\(path) holds no state")
        }
    }

    /// What was perhaps meant by a folder above or below a replica's.
    private static func hint(_ path: String) -> String {
        if Source.exists(path + "/replica-1") {
            return ": it is a cluster's folder; name a replica's, as \(path)/replica-1"
        }
        return Source.files(in: path, suffix: ".wal").isEmpty
            ? "" : ": it is a replica's log; name the folder above it"
    }
}
