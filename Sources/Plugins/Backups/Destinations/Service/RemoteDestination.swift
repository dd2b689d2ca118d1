import BackupFiles
import BackupPlanner
import Basics
import Catalogue
import Host
import HostFiles
import Logging

/// The encrypted copies of a folder's backups. No server can decrypt them, so they are verified by
/// the sums that they had when they were sent.
struct RemoteDestination: BackupDestination {
    let folder: FolderDestination
    let remote: BackupRemote
    let recipients: [String]
    /// As of the last listing. None are known before the first upload, which makes the remote
    /// folder.
    let names: Locked<[BackupName]>
    let programs: Set<String> = ["age", "rclone"]

    private var index: BackupIndex { BackupIndex(folder.directory) }

    private func file(_ id: String) -> BackupRemote { remote.appending(id + BackupRemote.suffix) }

    func catalogue() throws -> Catalogue {
        let items: [CatalogueItem] = try names.withLock { $0 }.map { name in
            let contents =
                (try? index.contents(uploadedAs: name))
                ?? (try? index.report(of: "\(folder.path)/\(name.text)").contents)
            var item = CatalogueItem(
                id: name.text, location: file(name.text).description, name: name, contents: contents
            )
            item.isVerifiable = try index.sum(uploadedAs: name) != nil
            return item
        }
        return folder.source.catalogue(
            items, (try? BackupJournal.read(folder.directory).remote) ?? Findings())
    }

    func describe(_ situation: inout BackupSituation) throws {
        situation.folder = try folder.catalogue()
    }

    func perform(_ action: BackupAction) throws {
        switch action {
        case .upload(let id):
            guard let name = BackupName(id) else { return }
            let path = "\(folder.path)/\(id)"
            let (copy, sum) = try remote.upload(
                path, as: name, to: recipients, host: folder.directory.path)
            folder.log.info("backup copied to \(copy)")
            try index.remember(try index.report(of: path).contents, sum: sum, uploadedAs: name)
            try list(replaced: id)
        case .drop(let ids):
            guard !ids.isEmpty else { return }
            // Without the journal, nobody knows which of the remaining copies are damaged.
            _ = try BackupJournal.read(folder.directory)
            let result = Result { for id in ids { try remote.delete(id + BackupRemote.suffix) } }
            try list()
            try result.get()
        case .verify(.backup(let id)):
            try list()
            guard let name = names.withLock({ $0.first { $0.text == id } }) else { return }
            var reading = Reading(.backup(id), time: WallTime.now().seconds)
            if try file(id).sha256() != index.sum(uploadedAs: name) {
                reading.damaged[id] = Damage("it differs from what was sent")
                folder.log.warning("\(file(id)) is damaged")
            }
            try BackupJournal.update(folder.directory) { $0.remote.record(reading) }
        case .verify, .save, .repair, .prune: assertionFailure("a remote cannot \(action)")
        }
    }

    private func list(replaced: String? = nil) throws {
        let all = try remote.names().filter { $0.hasSuffix(BackupRemote.suffix) }
        names.withLock { $0 = all.compactMap { BackupName($0) }.filter(folder.source.isOwn) }
        try index.forgetUploads(allBut: all)
        try BackupJournal.update(folder.directory) { journal in
            journal.remote.forget { $0 == replaced || !all.contains($0 + BackupRemote.suffix) }
        }
    }
}
