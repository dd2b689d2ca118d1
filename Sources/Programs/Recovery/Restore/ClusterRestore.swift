import Backup
import Basics
import Host
import Keyspace
package import Settings
import Supervisor

/// Fills a data directory from a backup or a snapshot: all of it, or none.
///
/// The caller holds the directory's lock. Between `begin` and `commit` a list in the directory
/// names what the restore adds, so that a failed or killed one is undone and never started from.
package struct ClusterRestore {
    /// Clients that saw revisions after the snapshot must list again instead of missing changes.
    private static let revisionGap: Int64 = 1_000_000_000
    /// What laying out a cluster makes.
    private static let laidOut: [String] =
        ["cluster.json", "kubeconfig", "pki", "runtime.json", "network.json", "backup.json"]
        + (1...5).map { "replica-\($0)" }
    /// What does not make a directory too full for a backup.
    private static let tolerated: Set<String> = [
        "lock", "lost+found", "backups", "snapshots", "up.log",
    ]

    private let directory: DataDirectory
    /// For the replicas to begin with.
    package private(set) var snapshot: String = ""
    /// Of the cluster that was saved, where it is known.
    package private(set) var replicaCount: Int?
    package private(set) var nodeCount: Int?
    private var lines: [String] = []

    private var scratch: String { directory.path + "/restoring" }
    private var listPath: String { scratch + "/added" }

    /// Puts keys, settings and volumes in place and prepares the snapshot. Without a request it
    /// returns nil, and only checks that no restore was left unfinished.
    package static func begin(
        _ request: RestoreRequest?, in directory: DataDirectory, isJoined: Bool
    ) throws -> ClusterRestore? {
        var restore = ClusterRestore(directory: directory)
        guard let request else {
            guard !Files.exists(restore.listPath) else {
                throw CommandError(
                    "a restore into \(directory.path) was interrupted; run it again with --restore")
            }
            return nil
        }
        restore.rollBack()
        for name in try Files.names(directory.path)
        where name == "cluster.json" || name.hasPrefix("replica-") {
            throw CommandError(
                "--restore does not overwrite \(directory.path)/\(name); start without it, or use"
                    + " an empty directory")
        }
        do {
            try restore.prepare(request, isJoined: isJoined)
        } catch {
            restore.rollBack()
            throw CommandError("nothing is restored: \(CommandError(wrapping: error).message)")
        }
        return restore
    }

    /// Lays out the replicas of `martlet up`.
    package func seed(_ shape: ClusterShape) throws {
        var random = SystemRandomNumberGenerator()
        try ClusterSeed.lay(
            snapshot: snapshot, into: directory, layout: .new(shape, random: &random))
    }

    package func commit() throws {
        try HostProgram.run("sync", ["--file-system", directory.path])
        Files.remove(listPath)
        try Files.syncFolder(of: listPath)
        Files.remove(scratch)
        for line in lines { say(line) }
    }

    /// Removes what this restore, or an interrupted one, has added.
    package func rollBack() {
        for name in (Files.readText(listPath) ?? "").split(separator: "\n") {
            Files.remove("\(directory.path)/\(name)")
        }
        Files.remove(scratch)
    }

    private mutating func prepare(_ request: RestoreRequest, isJoined: Bool) throws {
        let present: [String] = try Files.names(directory.path)
        let staging = DataDirectory(scratch + "/new")
        try Files.makeDirectories(staging.path)
        var restore: Restore
        var origin: String = request.source
        switch try RestoreSource.resolve(request, scratch: scratch) {
        case .snapshots(let found): restore = found
        case .backup(let path, let shown):
            origin = shown
            try requireEmpty(present, request)
            restore = try unpack(path, request, into: staging, isJoined: isJoined)
        }
        restore.bumpRevision = Self.revisionGap
        restore.marksCompacted = true
        let prepared: Restore.Prepared = try restore.prepare(scratch: scratch)
        snapshot = prepared.path

        let staged: [String] = try Files.names(staging.path)
        let added: [String] = staged + Self.laidOut.filter { !present.contains($0) }
        try Files.save(listPath, text: added.joined(separator: "\n"), mode: 0o600)
        try Files.syncFolder(of: scratch)
        for name in staged {
            try Files.rename("\(staging.path)/\(name)", to: "\(directory.path)/\(name)")
        }
        let stored = try StoredCluster(keyspace: scratch + "/keyspace")
        nodeCount = nodeCount ?? stored.localNodeCount
        lines += (prepared.notes + (try stored.complete(directory))).map { "note: \($0)" }
        lines.append("restored \(origin) as revision \(prepared.header.revision)")
    }

    private func requireEmpty(_ present: [String], _ request: RestoreRequest) throws {
        let given: [[UInt64]] = [request.source, request.identityPath].compactMap {
            $0.flatMap(Files.identity)
        }
        for name in present where !Self.tolerated.contains(name) {
            guard given.contains(Files.identity("\(directory.path)/\(name)") ?? []) else {
                throw CommandError("\(directory.path) is not empty: it holds \(name)")
            }
        }
    }

    private mutating func unpack(
        _ path: String, _ request: RestoreRequest, into staging: DataDirectory, isJoined: Bool
    ) throws -> Restore {
        let reader = try BackupReader(path)
        let header: BackupFile.Header = reader.header
        guard header.server.isEmpty != isJoined else {
            throw CommandError(
                isJoined
                    ? "this is a backup of `martlet up`; restore it with `martlet up --restore`"
                    : "this is a backup of the server \(header.server); restore it with"
                        + " `martlet server --cluster-init --restore`")
        }
        let saved: String = scratch + "/backup.snapshot"
        let unpacker = BackupUnpacker(
            reader: reader, snapshot: saved, staging: staging, skipsVolumes: request.skipsVolumes)
        for node in try unpacker.run() {
            lines.append("note: when \(node) connects, it fetches the volumes that it has lost")
        }
        let layout: ClusterLayout = try staging.readLayout()
        Files.remove(staging.layoutPath)
        if [1, 3, 5].contains(layout.replicas.count) { replicaCount = layout.replicas.count }
        if !layout.isStoreOnly { nodeCount = layout.nodes.count }
        guard let time = request.time else {
            return Restore(source: saved, archives: [], goal: .snapshot)
        }
        if !header.volumeNodes.isEmpty, !request.skipsVolumes {
            let made: String = WallTime.text(milliseconds: header.createdMilliseconds)
            lines.append("note: the volumes are as they were at \(made)")
        }
        return try BackupTime.restore(saved, header, to: time, beside: request.source, scratch)
    }
}
