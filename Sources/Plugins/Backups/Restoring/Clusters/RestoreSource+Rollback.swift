import Backup
import Basics
import Catalogue
import Host

extension RestoreSource {
    /// Marks the backups that a rollback of their store has abandoned, by the evidence in the
    /// backups themselves. It opens two of them, and only if dates and revisions disagree.
    ///
    /// - Parameter open: makes a backup readable until its next call.
    static func markingAbandoned(
        _ all: [BackupCandidate], chosen: BackupCandidate, time: WallTime?, scratch: String,
        open: (BackupCandidate) throws -> Chosen
    ) -> [BackupCandidate] {
        let rivals: [BackupCandidate] = all.filter {
            $0.rank.line == chosen.rank.line && chosen.time < $0.time
                && $0.rank.revision ?? .max < chosen.rank.revision ?? 0
        }
        guard rivals.contains(where: { $0.time <= time ?? $0.time }),
            let rival = rivals.max(by: { $0.time < $1.time }), let reached = rival.rank.revision
        else { return all }
        func ancestry(_ candidate: BackupCandidate) throws -> StoreAncestry {
            let folder: String = scratch + "/compared"
            try Files.makeDirectories(folder)
            defer { Files.remove(folder) }
            _ = try OpenBackupFile(try open(candidate), source: candidate.name, scratch: folder)
            return try StoreAncestry(snapshot: folder + "/snapshot", upTo: reached)
        }
        // An unreadable backup is no evidence. The choice then names the one that it passes over.
        guard (try? ancestry(chosen).contradicts(ancestry(rival))) == true else { return all }
        return BackupCandidate.markingAbandoned(all, in: chosen.rank.line, reached: reached)
    }
}
