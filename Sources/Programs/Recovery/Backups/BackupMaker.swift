package import Backup
import Basics
import Disks
import Glibc
import Host
package import Keyspace
import ReplicaCore
package import Settings
import Supervisor

/// Writes backups of the cluster in one data directory. All calls block.
package struct BackupMaker: Sendable {
    /// These describe a moment, not the cluster.
    private static let transient: Set<String> = [
        "joining.json", "servers.json", BackupCatalog.savedName,
    ]

    private let directory: DataDirectory
    private let layout: ClusterLayout
    /// Nil under `martlet up`.
    private let server: String?

    package init(_ directory: DataDirectory) throws {
        self.directory = directory
        layout = try directory.readLayout()
        let host: HostSettings? = try HostSettings.read(directory)
        server = host?.identity.name
        guard host?.identity.role != .agent else {
            throw CommandError("\(directory.path) belongs to an agent; run this on a server")
        }
        if let etcd = layout.externalStore {
            throw CommandError("the state is in the etcd at \(etcd.text); use etcd's own backups")
        }
        guard layout.holdsAllReplicas else {
            throw CommandError(
                "\(directory.path) belongs to a store member; use `martlet store snapshot save`")
        }
    }

    /// Differs between servers, and between a cluster and one that is restored from it.
    package var series: String { "\(server ?? "local")-\(hexadecimal(layout.clusterID).suffix(8))" }

    /// The nodes whose volumes a backup takes, given those that the store knows to have some.
    package func volumeNodes(stored: [String]) -> [String] {
        let here: [String] = server.map { [$0] } ?? (1...64).map { "node-\($0)" }
        return here.filter { node in
            Files.list(directory.storagePath(node)).contains { !$0.hasPrefix(".") }
        }
            + stored.filter { server != nil && $0 != server }
    }

    /// Writes a backup around a snapshot and reads it back. `path` changes only if both succeed.
    @discardableResult
    package func save(
        _ header: SnapshotHeader, snapshot: @escaping BackupFile.Source, volumesOf nodes: [String],
        to path: String
    ) throws -> BackupFile.Header {
        let keys: [String] = try files(in: directory.pkiPath).filter { !$0.hasSuffix(".new") }
        let settings: [String] = try files(in: directory.path).filter {
            $0.hasSuffix(".json") && !Self.transient.contains($0)
        }
        let own = BackupFile.Header(
            clusterID: header.clusterID, revision: header.revision,
            createdMilliseconds: header.createdMilliseconds, server: server ?? "",
            volumeNodes: nodes)
        let members: [BackupFile.Member] =
            settings.map { .setting($0) } + keys.map { .key($0) } + [.snapshot]
            + nodes.map { .volumes(node: $0) }
        let unchecked: String = path + ".unchecked"
        let room = try DiskClaim(.backup, in: Files.folder(of: path), host: directory.path)
        defer { room.release() }
        defer { Files.remove(unchecked) }
        var progress = ProgressBar()
        var done: UInt64 = 0
        defer { progress.finish() }
        try BackupFile.save(own, members: members, to: unchecked, room: room) { member in
            let source: BackupFile.Source = try open(member, snapshot: snapshot)
            return {
                let piece: Bytes? = try source()
                done += UInt64(piece?.count ?? 0)
                progress.say("saving \(member.name): \(byteText(done)) in all")
                return piece
            }
        }
        progress.finish()
        try Self.verify(unchecked)
        try Files.rename(unchecked, to: path)
        try Files.syncFolder(of: path)
        return own
    }

    /// As above, around a snapshot file.
    package func save(
        snapshot: String, volumesOf nodes: [String], to path: String
    ) throws -> BackupFile.Header {
        let header: SnapshotHeader = try SnapshotFile.verify(snapshot)
        return try save(header, snapshot: try Self.pieces(of: snapshot), volumesOf: nodes, to: path)
    }

    /// If no process of the cluster runs here, saves a backup from the replicas' files and keeps
    /// the cluster from starting meanwhile. Returns nil if one runs.
    package func saveStopped(
        withVolumes: Bool, to path: String, scratch: String
    ) throws -> BackupFile.Header? {
        var locks: [DirectoryLock] = []
        defer { for lock in locks { lock.release() } }
        let replicas: [String] = layout.replicas.map { directory.replicaPath($0.number) }
            .filter { Files.exists($0 + "/member") }
        for file in [directory.lockPath] + replicas.map({ $0 + "/lock" }) {
            guard let lock = try? DirectoryLock(path: file) else { return nil }
            locks.append(lock)
        }
        var best: Recovery.Recovered?
        for (index, replica) in replicas.enumerated() {
            let folder: String = "\(scratch)/\(index)"
            try Files.makeDirectories(folder)
            let found = try Recovery(replica: replica, committedOnly: false).run(scratch: folder)
            Files.remove(folder + "/keyspace")
            if best.map({
                ($0.header.term, $0.header.index) < (found.header.term, found.header.index)
            })
                ?? true
            {
                best = found
            }
        }
        guard let best else { throw CommandError("\(directory.path) holds no replica's data") }
        if server != nil {
            say("note: this server is stopped, so the backup has only its own state and volumes")
        }
        return try save(
            snapshot: best.path, volumesOf: withVolumes ? volumeNodes(stored: []) : [], to: path)
    }

    /// Checks every byte of a backup, which may be encrypted.
    @discardableResult
    package static func verify(_ path: String, identity: String? = nil) throws -> BackupFile.Header
    {
        if BackupEncryption.isEncrypted(beginning: try Files.read(path, bytesMax: 64)) {
            guard let identity else {
                throw CommandError("\(path) is encrypted; pass --backup-identity FILE")
            }
            return try withScratch(beside: path) { scratch in
                try BackupEncryption.decrypt(path, identity: identity, to: scratch + "/decrypted")
                return try verify(scratch + "/decrypted")
            }
        }
        let reader = try BackupReader(path)
        var progress = ProgressBar()
        defer { progress.finish() }
        while try reader.nextMember() != nil {
            while try reader.nextPiece() != nil {
                let (done, total) = reader.progress
                progress.update(done: min(done, total), of: total)
            }
        }
        return reader.header
    }

    private static func withScratch<Value>(
        beside path: String, _ body: (String) throws -> Value
    ) throws -> Value {
        let scratch: String = "\(path).\(getpid()).scratch"
        try Files.ensureDirectory(scratch, mode: 0o700)
        defer { Files.remove(scratch) }
        return try body(scratch)
    }

    private func files(in folder: String) throws -> [String] {
        try Files.names(folder).filter {
            !$0.hasPrefix(".") && !Files.isDirectory("\(folder)/\($0)")
        }
    }

    private func open(
        _ member: BackupFile.Member, snapshot: @escaping BackupFile.Source
    ) throws -> BackupFile.Source {
        switch member {
        case .snapshot: snapshot
        case .key(let name): try Self.pieces(of: "\(directory.pkiPath)/\(name)")
        case .setting(let name): try Self.pieces(of: "\(directory.path)/\(name)")
        case .volumes(let node) where (server ?? node) == node:
            try VolumeArchive.pack(directory.storagePath(node))
        case .volumes(let node): try VolumeTransfer.fetch(node: node, through: directory)
        }
    }

    private static func pieces(of path: String) throws -> BackupFile.Source {
        let file = try OpenFile(path)
        return {
            var piece = Bytes(repeating: 0, count: 256 << 10)
            let count: Int = unsafe read(file.descriptor, &piece, piece.count)
            guard count >= 0 else { throw Files.failure("cannot read", path) }
            piece.removeLast(piece.count - count)
            return count == 0 ? nil : piece
        }
    }

    private final class OpenFile {
        let descriptor: Int32

        init(_ path: String) throws {
            descriptor = unsafe Glibc.open(path, O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else { throw Files.failure("cannot read", path) }
        }

        deinit { close(descriptor) }
    }
}
