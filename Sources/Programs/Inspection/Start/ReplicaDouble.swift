import Basics
import Glibc
import Host
import Keyspace
import KeyspaceInspection
import ReplicaCore

/// Makes a directory that a start treats as it would treat a replica's own, and may change freely.
///
/// It takes little room unless the keyspace is damaged. Snapshots and log segments are links, and
/// an intact keyspace is represented by an empty one with the same position, cluster and members.
struct ReplicaDouble {
    /// The files beside the log that a start reads are all far smaller.
    private static let smallBytesMax: Int = 1 << 16

    let original: ReplicaDirectory
    let copy: ReplicaDirectory

    /// In this order, a running replica's snapshots are never ahead of its keyspace, nor is its
    /// keyspace ahead of its log.
    func make() throws {
        try copySmallFiles(from: original.path, to: copy.path)
        try link(".snapshot", from: original.snapshots, to: copy.snapshots)
        if Files.exists(original.keyspace) {
            try copySmallFiles(from: original.keyspace, to: copy.keyspace)
            try makeKeyspace()
            // A start heeds the original where it would not heed a copy.
            if let note = try AppliedNote.read(directory: original.keyspace), note.isOriginal {
                let file = try AppliedNoteFile(
                    directory: copy.keyspace, index: note.index, term: note.term)
                if note.isComplete { file.scope = .forGood }
            }
            try link(Journal.suffix, from: original.keyspace, to: copy.keyspace)
        }
        if Files.exists(original.damagedKeyspace) {
            try Files.makeDirectories(copy.damagedKeyspace)
        }
        try link(".wal", from: original.log, to: copy.log)
    }

    /// Those that a start reads have no dot in their names.
    private func copySmallFiles(from folder: String, to target: String) throws {
        try Files.makeDirectories(target)
        for name in try Files.entriesIfPresent(folder) where !name.contains(".") {
            let (old, new): (String, String) = ("\(folder)/\(name)", "\(target)/\(name)")
            var status = stat()
            guard unsafe stat(old, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
                continue
            }
            try Files.write(try Files.read(old, bytesMax: Self.smallBytesMax), to: new)
        }
    }

    private func link(_ suffix: String, from folder: String, to target: String) throws {
        try Files.makeDirectories(target)
        let real: String = Files.resolved(folder) ?? folder
        for name in try Files.entriesIfPresent(folder) where name.hasSuffix(suffix) {
            try Files.symbolicLink("\(target)/\(name)", to: "\(real)/\(name)")
        }
    }

    private func makeKeyspace() throws {
        let file: String = "\(original.keyspace)/\(Keyspace.fileName)"
        guard Files.exists(file) else { return }
        let place = try Place(original.keyspace)
        // A file that is being written cannot be audited, but its replica did that when it started.
        guard place.isLive || (try? KeyspaceAudit.run(directory: original.keyspace)) == .whole,
            let header = place.keyspaceHeader
        else {
            try place.copyKeyspace(into: copy.keyspace)
            return
        }
        let keyspace = try Keyspace.open(directory: copy.keyspace)
        defer { keyspace.stop() }
        var history = HistoryImport(into: keyspace, compactRevision: 0)
        try history.finish(revision: 1, index: header.index, term: header.term)
        if !header.membership.isEmpty {
            try keyspace.setMeta(Keyspace.membershipName, header.membership)
        }
        if let cluster = try KeyspaceAudit.label(directory: original.keyspace).cluster {
            try keyspace.setMeta(Keyspace.clusterName, Bytes(cluster.utf8))
        }
    }
}

extension Place {
    /// Nil if the keyspace does not open.
    fileprivate var keyspaceHeader: SnapshotHeader? {
        try? withKeyspace { try KeyspaceInspector(directory: $0).snapshot(clusterID: 0).header }
    }
}
