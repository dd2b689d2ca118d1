import Backup
import Basics
import Catalogue
import Credentials
import Destinations
import Host
import HostFiles
import Keyspace

/// Collects the hosts that were removed after the state that is restored, from the newer backups
/// and snapshots in the same place. Their certificates would otherwise be valid again.
///
/// A host's id is never used twice, so another cluster's backups do no harm. All calls block.
struct RemovedHosts {
    /// Ends a `RestoreSource`'s choice before it opens anything.
    private struct Listed: Error { let candidates: [BackupCandidate] }

    private(set) var ids: Set<String> = []
    /// They name the places that could not be read.
    private(set) var notes: [String] = []
    private let scratch: String

    init(scratch: String) { self.scratch = scratch }

    static func id(in key: Bytes) -> String {
        String(decoding: key.dropFirst(HostKeys.revokedPrefix.count), as: UTF8.self)
    }

    mutating func search(
        beside request: RestoreRequest, restoring found: RestoreSource.Found,
        in directory: DataDirectory
    ) {
        var wider: RestoreRequest = request
        (wider.source, wider.time) = (Self.place(of: request.source), nil)
        var own: RestoreRequest = wider
        (own.source, own.passwordPath) = (directory.path + "/backups", nil)
        let hasOwn: Bool = Files.isDirectory(own.source) && own.source != wider.source
        for place in [wider] + (hasOwn ? [own] : []) {
            defer { Files.remove(scratch) }
            do {
                try Files.makeDirectories(scratch)
                try readBackups(at: place, after: try revision(of: found, at: request.time))
                if case .snapshots(let restore) = found, place == wider,
                    restore.goal != .everything, request.temporaryFolder == nil
                {
                    try readSnapshots(in: place.source)
                }
            } catch {
                notes.append(
                    "cannot tell from \(place.shownSource) which hosts were removed since: \(error)"
                )
            }
        }
    }

    /// The folder, remote folder or repository that holds the source, or is it.
    private static func place(of source: String) -> String {
        if Files.exists(source) {
            return Files.isDirectory(source) ? source : Files.folder(of: source)
        }
        guard source.lowercased().hasSuffix(BackupRemote.suffix) else {
            return String(source[..<(source.lastIndex(of: "#") ?? source.endIndex)])
        }
        return String(source.dropLast(source.reversed().prefix { $0 != "/" && $0 != ":" }.count))
    }

    /// With a time, the chosen backup itself may be newer than what is restored.
    private func revision(of found: RestoreSource.Found, at time: WallTime?) throws -> Int64 {
        guard case .backup(let chosen) = found, time == nil else { return 0 }
        return try BackupReader(chosen.path).header.revision
    }

    /// A revocation is never deleted, so the newest backup of each lineage has them all.
    private mutating func readBackups(at place: RestoreRequest, after revision: Int64) throws {
        var source = RestoreSource(place, scratch: scratch)
        source.narrow = { throw Listed(candidates: $0) }
        var newer: [BackupCandidate] = []
        do { _ = try source.resolve(for: nil) } catch let listed as Listed {
            newer = listed.candidates.filter {
                !$0.server.isEmpty && $0.rank.revision ?? 0 > revision
            }
        }
        for line in Dictionary(grouping: newer, by: \.rank.line).values {
            source.narrow = { _ in line }
            guard case .backup(let chosen) = try source.resolve(for: nil) else { continue }
            _ = try OpenBackupFile(chosen, source: place.source, scratch: scratch)
            try read(snapshot: scratch + "/snapshot")
        }
    }

    private mutating func readSnapshots(in folder: String) throws {
        guard try Files.names(folder).contains(where: { $0.hasSuffix(".snapshot") }) else { return }
        let newest = Restore(source: folder, archives: [folder], goal: .everything)
        try read(snapshot: try newest.prepare(scratch: scratch).path)
    }

    private mutating func read(snapshot: String) throws {
        let history = try SnapshotHistory(snapshot)
        while let record = try history.next() {
            guard case .change(let change) = record,
                change.keyValue.key.starts(with: HostKeys.revokedPrefix)
            else { continue }
            ids.insert(Self.id(in: change.keyValue.key))
        }
    }
}
