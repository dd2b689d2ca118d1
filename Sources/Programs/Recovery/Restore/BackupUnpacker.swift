import Backup
import Basics
import Glibc
import Host
import Settings
import Supervisor

/// Writes the members of a backup into an empty folder, as a data directory has them.
struct BackupUnpacker {
    struct Unpacked {
        /// Nil in a backup of release 0.3.
        var contents: BackupContents?
        /// The volumes that were put in place, with what this host refused of each.
        var volumes: [VolumePlace: [String]] = [:]
    }

    let staging: DataDirectory
    /// The name of the restored server; empty for `martlet up`.
    let server: String
    let scratch: String

    /// Where a node's volumes go: in its own folder, or where they wait for their host.
    func folder(of node: String) -> String {
        if node == server { return staging.path + "/node/storage" }
        return server.isEmpty && StoredCluster.localNumber(ofNode: node) != nil
            ? "\(staging.path)/\(node)/storage" : RestoredVolumes.folder(of: node, in: staging)
    }

    /// A volume appears whole or not at all, and is entered in `result` at once.
    ///
    /// - Parameter snapshot: where the snapshot goes. Nil takes nothing but volumes.
    func run(
        _ reader: BackupReader, snapshot: String?, into result: inout Unpacked,
        wants: (VolumePlace) -> Bool
    ) throws {
        var progress = ProgressBar()
        defer { progress.finish() }
        func next() throws -> Bytes? {
            let (done, total) = reader.progress
            progress.update(done: min(done, total), of: total)
            return try reader.nextPiece()
        }
        try Files.makeDirectories(staging.pkiPath)
        while let member = try reader.nextMember() {
            switch (member, snapshot) {
            case (.snapshot, let path?): try write(path, next)
            case (.key(let name), _?): try write("\(staging.pkiPath)/\(name)", next)
            case (.setting(let name), _?): try write("\(staging.path)/\(name)", next)
            case (.claims, _): result.contents = try BackupContents(reading: reader)
            case (.volumes(let node), _): try unpack(TarReader(next), of: node, &result, wants)
            case (.volume(let node, let name), _):
                let place = VolumePlace(node: node, name: name)
                guard wants(place) else { continue }
                try unpack(TarReader(next), of: node, &result) { $0 == place }
            default: continue
            }
        }
    }

    private func unpack(
        _ archive: TarReader, of node: String, _ result: inout Unpacked,
        _ wants: (VolumePlace) -> Bool
    ) throws {
        func nextWanted() throws -> ArchiveEntry? {
            while let entry: ArchiveEntry = try archive.next() {
                let name: String? = String(validating: entry.topName, as: UTF8.self)
                if let name, wants(VolumePlace(node: node, name: name)) { return entry }
            }
            return nil
        }
        let work: String = scratch + "/unpacking"
        try Files.makeDirectories(work)
        defer { Files.remove(work) }
        let refused: [String: TreeUnpacker.Omissions]
        do { refused = try TreeUnpacker.unpack(nextWanted, into: work) } catch is BackupFile
            .Withdrawal
        {
            return
        }
        for name in try Files.volumeNames(in: work) {
            try Files.makeDirectories(folder(of: node))
            try Files.moveVolume(name, from: work, to: folder(of: node))
            result.volumes[VolumePlace(node: node, name: name)] =
                refused[name].map { [$0.text] } ?? []
        }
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
