import Backup
import Basics
import Glibc
import Host
import Settings
import Supervisor

/// Writes the members of a backup into an empty folder, as a data directory has them.
struct BackupUnpacker {
    let reader: BackupReader
    /// Where the snapshot goes.
    let snapshot: String
    let staging: DataDirectory
    let skipsVolumes: Bool

    /// Returns the other hosts whose volumes the backup holds.
    func run() throws -> [String] {
        var progress = ProgressBar()
        defer { progress.finish() }
        func next() throws -> Bytes? {
            let (done, total) = reader.progress
            progress.update(done: min(done, total), of: total)
            return try reader.nextPiece()
        }
        try Files.makeDirectories(staging.pkiPath)
        let server: String = reader.header.server
        var others: [String] = []
        while let member = try reader.nextMember() {
            switch member {
            case .snapshot: try write(snapshot, next)
            case .key(let name): try write("\(staging.pkiPath)/\(name)", next)
            case .setting(let name): try write("\(staging.path)/\(name)", next)
            case .volumes where skipsVolumes: continue
            case .volumes(let node) where !server.isEmpty && node != server:
                others.append(node)
                try Files.makeDirectories(RestoredVolumes.folder(of: node, in: staging))
                try VolumeArchive.unpack(into: RestoredVolumes.folder(of: node, in: staging), next)
            case .volumes(let node):
                guard !server.isEmpty || StoredCluster.localNumber(ofNode: node) != nil else {
                    throw CommandError("the backup holds volumes of the unknown node \(node)")
                }
                let folder: String = "\(staging.path)/\(server.isEmpty ? node : "node")/storage"
                try Files.makeDirectories(folder)
                try VolumeArchive.unpack(into: folder, next)
            }
        }
        return others
    }

    private func write(_ path: String, _ next: () throws -> Bytes?) throws {
        let file: Int32 = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw Files.failure("cannot write", path) }
        defer { close(file) }
        while var piece = try next() {
            while !piece.isEmpty {
                let count: Int = unsafe Glibc.write(file, piece, piece.count)
                guard count > 0 || errno == EINTR else { throw Files.failure("cannot write", path) }
                piece.removeFirst(max(0, count))
            }
        }
    }
}
