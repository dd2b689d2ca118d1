import Backup
import BackupFiles
import BackupPlanner
import Basics
import Catalogue
import Host
import HostFiles
import Logging

/// The files that one server's schedule has written.
struct FolderDestination: BackupDestination {
    let source: BackupSource
    let directory: DataDirectory
    let path: String
    let mode: VolumeMode
    let log: Logger
    let warn: @Sendable (String) -> Void
    let programs: Set<String> = []

    func catalogue() throws -> Catalogue {
        let items: [CatalogueItem] = try Files.entriesIfPresent(path).compactMap { file in
            guard file.hasSuffix(".backup"), let name = BackupName(file), source.isOwn(name) else {
                return nil
            }
            return BackupIndex(directory).item("\(path)/\(file)", named: name, folder: path)
        }
        // A journal that cannot be read fails `martlet status`, but must not stop the backups.
        return source.catalogue(items, (try? BackupJournal.read(directory).folder) ?? Findings())
    }

    func describe(_ situation: inout BackupSituation) {}

    func perform(_ action: BackupAction) throws {
        switch action {
        case .save:
            do { try save(failure: nil) } catch let error where mode != .omitted {
                let message = HostError(wrapping: error).message
                warn("backups of volumes, and takes one without them: \(message)")
                try save(failure: message)
            }
        case .drop(let ids):
            // Without the journal, nobody knows which of the remaining backups are damaged.
            _ = try BackupJournal.read(directory)
            for id in ids { Files.remove("\(path)/\(id)") }
            try BackupJournal.update(directory) { $0.folder.forget(where: ids.contains) }
        case .verify(.backup(let id)):
            var reading = Reading(.backup(id), time: WallTime.now().seconds)
            do { _ = try BackupReport.verifying("\(path)/\(id)") } catch {
                reading.damaged[id] = Damage("\(error)")
                log.warning("a backup is damaged: \(error)")
            }
            try BackupJournal.update(directory) { $0.folder.record(reading) }
        case .verify, .upload, .repair, .prune: assertionFailure("a folder cannot \(action)")
        }
    }

    private func save(failure: String?) throws {
        try Files.makeDirectories(path)
        // What a killed process left of this server's own files.
        for file in try Files.entries(path) where file.contains(source.maker.series) {
            if file.hasSuffix(".new") || file.hasSuffix(".unchecked") {
                Files.remove("\(path)/\(file)")
            }
        }
        let report = try source.save(mode, failure: failure) { "\(path)/\($0.text)" }.report
        log.info("backup of revision \(report.header.revision) taken")
        guard let shortfalls = report.contents?.shortfalls.prefix(10), !shortfalls.isEmpty else {
            return
        }
        log.warning("the backup is incomplete: " + shortfalls.map(\.line).joined(separator: "; "))
    }
}
