package import Backup
import Basics
import Disks
import Host
import HostFiles
import ResticRepair

/// The pieces in which restic stores files. Only the work on a damaged repository needs them.
extension Restic {
    private struct Tree: Decodable {
        struct Node: Decodable {
            let content: [String]?
        }

        let nodes: [Node]
    }

    func ids(of kind: String) throws -> [String] {
        try run(["list", "--no-lock", kind]).outputText.split(separator: "\n").map(String.init)
    }

    private func blobs(among wanted: Set<String>) throws -> [Blob] {
        try ids(of: "index").flatMap { id in
            let index: PackIndex = try JoinCoding.decode(
                try run(["cat", "--no-lock", "index", id]).output)
            return (index.packs ?? []).flatMap(\.blobs).filter { wanted.contains($0.id) }
        }
    }

    /// Nil if it is damaged or lost.
    private func content(ofBlob id: String) throws -> Bytes? {
        do {
            return try run(["cat", "--no-lock", "blob", id], patience: Self.transferPatience).output
        } catch let error as RepositoryError where error.cause == .damaged { return nil }
    }

    /// The one file of a damaged snapshot, with a `BackupFile.Gap` for each piece that is lost.
    ///
    /// `restic restore` is fast, but does not say where it has failed. So each piece is checked,
    /// and only those that are wrong are asked for one by one.
    @inline(never)
    package func salvage(_ snapshot: RepositoryListing.Snapshot, scratch: String) throws
        -> BackupFile.Source
    {
        guard let listed = try snapshot.tree.flatMap(content(ofBlob:)) else {
            throw RepositoryError(location, .damaged, "the list of the archive's pieces is lost")
        }
        var rest = (try JoinCoding.decode(listed) as Tree).nodes.flatMap { $0.content ?? [] }[...]
        let lengths = Dictionary(try blobs(among: Set(rest)).map { ($0.id, $0.bytes) }) { $1 }
        let folder = scratch + "/restored"
        let total = rest.reduce(UInt64(0)) { $0.saturatingAdd(UInt64(lengths[$1] ?? 0)) }
        if (try? DiskClaim(.download, in: scratch, host: nil).take(total.saturatingAdd(total)))
            != nil
        {
            _ = try? run(["restore", "--no-lock", "--target=\(folder)", snapshot.id])
        }
        let file = try Files.entriesIfPresent(folder).first.map {
            try BackupMaker.pieces(of: "\(folder)/\($0)")
        }
        var buffer: Bytes = []
        return { [self] in
            guard let id = rest.popFirst() else { return nil }
            guard let length = lengths[id] else { throw BackupFile.Gap() }
            while buffer.count < length, let more = try file?() { buffer += more }
            let piece = Bytes(buffer.prefix(length))
            buffer.removeFirst(piece.count)
            guard let good = RepositoryFile.id(of: piece) == id ? piece : try content(ofBlob: id)
            else {
                throw BackupFile.Gap()
            }
            return good
        }
    }
}
