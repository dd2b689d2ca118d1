import Backup
package import BackupFiles
import Basics
package import Catalogue
import Host
package import HostFiles

/// Remembers the lists of backups in a data directory, because a list is at the end of its file.
/// Anything here may be deleted at any time. All calls block.
package struct BackupIndex {
    package static let folderName: String = "backup-lists"
    private static let remoteName: String = "remote"

    /// By path: the last error and when to read again, lest a damaged file be read in a loop.
    private static let failures: Locked<[String: (error: any Error, retry: MonotonicTime)]> =
        Locked([:])
    /// A server looks at the list of each backup three times in five seconds.
    private static let lists: DecodedFiles<BackupContents> = DecodedFiles(bytesMax: 512 << 10)

    private let folder: String

    package init(_ directory: DataDirectory) { folder = "\(directory.path)/\(Self.folderName)" }

    /// Reads the whole file only if its list is not remembered.
    package func report(of path: String) throws -> BackupReport {
        let reader = try BackupReader(path)
        let header: BackupFile.Header = reader.header
        guard header.listsClaims else { return BackupReport(header: header, contents: nil) }
        if let known: BackupContents = try? Self.lists.value(at: file(header)) {
            return BackupReport(header: header, contents: known)
        }
        if let failure = Self.failures.withLock({ $0[path] }), .now() < failure.retry {
            throw failure.error
        }
        do {
            while let member = try reader.nextMember(), member != .claims {}
            let report = BackupReport(header: header, contents: try BackupContents(reading: reader))
            remember(report)
            return report
        } catch {
            Self.failures.withLock { $0[path] = (error, .now().advanced(milliseconds: 600_000)) }
            throw error
        }
    }

    /// A file in the folder of the scheduled backups goes by its name, as its remote copy does.
    static func id(of path: String, folder: String) -> String {
        Files.folder(of: path) == folder ? String(path.dropFirst(folder.count + 1)) : path
    }

    func item(_ path: String, named name: BackupName, folder: String) -> CatalogueItem? {
        var item = CatalogueItem(
            id: Self.id(of: path, folder: folder), location: path, name: name, contents: nil)
        do { item.contents = try report(of: path).contents } catch {
            // Retention may have removed it meanwhile.
            if (try? Files.isPresent(path)) == false { return nil }
            item.damage = Damage("\(error)")
        }
        return item
    }

    func remember(_ report: BackupReport) {
        guard let contents = report.contents else { return }
        try? Files.makeDirectory(folder, mode: 0o700)
        try? Files.replace(file(report.header), with: try JoinCoding.encode(contents))
    }

    func forget(allBut headers: [BackupFile.Header]) throws {
        let kept = Set(headers.map(file))
        for name in try Files.entriesIfPresent(folder)
        where name != Self.remoteName && !kept.contains("\(folder)/\(name)") {
            Files.remove("\(folder)/\(name)")
        }
    }

    /// A copy on the remote is encrypted, and may outlast its file.
    func remember(_ contents: BackupContents?, sum: String, uploadedAs name: BackupName) throws {
        try Files.makeDirectories(remoteFolder)
        try Files.replace("\(remoteFolder)/\(name.text).sha256", with: Bytes(sum.utf8), syncs: true)
        guard let contents else { return }
        try Files.replace("\(remoteFolder)/\(name.text)", with: try JoinCoding.encode(contents))
    }

    /// Nil for an upload of release 0.5.
    func sum(uploadedAs name: BackupName) throws -> String? {
        try Files.readTextIfPresent("\(remoteFolder)/\(name.text).sha256")
    }

    package func contents(uploadedAs name: BackupName) throws -> BackupContents {
        try Self.lists.value(at: "\(remoteFolder)/\(name.text)")
    }

    func forgetUploads(allBut names: [String]) throws {
        let kept = Set(names.compactMap { BackupName($0)?.text }.flatMap { [$0, $0 + ".sha256"] })
        for name in try Files.entriesIfPresent(remoteFolder) where !kept.contains(name) {
            Files.remove("\(remoteFolder)/\(name)")
        }
    }

    private var remoteFolder: String { "\(folder)/\(Self.remoteName)" }

    private func file(_ header: BackupFile.Header) -> String {
        "\(folder)/\(header.createdMilliseconds)-\(header.revision)-\(header.volumeNodes.count)"
    }
}
