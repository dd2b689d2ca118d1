import Backup
import Basics
import Catalogue
import Destinations
import Host

/// A backup in a repository: the objects are in a fetched file, and the volumes are streamed.
final class OpenRepositoryBackup: OpenBackup {
    let stored: RepositoryBackup
    let contents: BackupContents
    private let scratch: String
    /// It is fetched only when it is needed.
    private var file: OpenBackupFile?

    init(_ stored: RepositoryBackup, file: OpenBackupFile? = nil, scratch: String) {
        (self.stored, self.file, self.scratch, contents) = (stored, file, scratch, stored.contents)
    }

    var shown: String { stored.shown }
    var made: WallTime { file?.made ?? stored.item.name.time }
    var line: String { stored.item.name.rank.line }

    func cluster() throws -> String? { try contents.cluster ?? fetched().cluster() }

    func objects(of part: PartName, at time: WallTime?) throws -> PartObjects {
        try fetched().objects(of: part, at: time)
    }

    private func fetched() throws -> OpenBackupFile {
        if let file { return file }
        try Files.makeDirectories(scratch)
        let new = try OpenBackupFile(
            try RestoreSource.Chosen(stored, scratch: scratch),
            source: stored.listing.restic.location, scratch: scratch)
        file = new
        return new
    }

    func read(
        _ places: Set<VolumePlace>,
        _ take: (VolumePlace, @escaping BackupFile.Source) throws -> Void
    ) throws {
        try stored.readVolumes(places.contains, take)
    }

    func close() { file.take()?.close() }
}
