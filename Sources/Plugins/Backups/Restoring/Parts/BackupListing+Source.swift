import Destinations
import Host
package import HostFiles
import Supervisor

extension BackupListing {
    /// Where a part comes from if the command names no source: the cluster's repository, the folder
    /// of this server's newest backup with volumes, or the cluster's remote. Blocks.
    package static func usualSource(_ hostFiles: StoredHost) throws -> String {
        let settings = try hostFiles.backups
        if let repository = settings.repository { return repository }
        let entries = oldestFirst(try local(hostFiles))
        func folder(of kind: String) -> String? {
            entries.last { $0.kind == kind }.map { Files.folder(of: $0.location) }
        }
        let remote = settings.remoteText
        guard let source = folder(of: "backup+volumes") ?? remote ?? folder(of: "backup") else {
            throw HostError("this server has no backup", remedy: .nameBackup)
        }
        return source
    }
}
