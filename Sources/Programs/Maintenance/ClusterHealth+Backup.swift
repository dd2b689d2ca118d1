import Host
import Recovery
import Settings

extension ClusterHealth {
    /// The volumes that a restore left here for other hosts. It fails if one cannot take its own,
    /// and is absent without any.
    static func restoredVolumesCheck(_ directory: DataDirectory) async -> [Check] {
        let name: String = "restored volumes"
        do {
            let found = try await onThread { try RestoredVolumes.report(on: directory) }
            let detail: String = found.map(\.line).joined(separator: "; ")
            return found.isEmpty
                ? []
                : [
                    Check(
                        name: name, isHealthy: !found.contains(where: \.hasFailed), detail: detail)
                ]
        } catch {
            return [Check(name: name, isHealthy: false, detail: "\(error)")]
        }
    }

    /// What this host's newest backup holds. It fails if that is less than was asked for, and is
    /// absent without a backup.
    static func backupCheck(_ directory: DataDirectory) async -> [Check] {
        do {
            let (entries, wantsVolumes): ([BackupCatalog.Entry], Bool) = try await onThread {
                (try BackupCatalog.local(directory), try BackupSettings.read(directory).hasVolumes)
            }
            let listed: [BackupCatalog.Entry] = BackupCatalog.oldestFirst(entries).filter {
                $0.claims != nil
                    || $0.kind == BackupCatalog.unreadable && !$0.location.hasSuffix(".snapshot")
            }
            // A backup without volumes does not make up for a scheduled one that lacks some.
            let full: BackupCatalog.Entry? = listed.last { wantsVolumes && $0.kind != "backup" }
            guard let newest = full ?? listed.last else { return [] }
            guard let claims = newest.claims else {
                throw CommandError(
                    "\(newest.location) cannot be read; `martlet backup verify` says why")
            }
            let parts: [String] = ["of \(newest.created), claims: \(claims.text)"] + claims.examples
            return [
                Check(
                    name: "backup", isHealthy: claims.shortfalls == 0,
                    detail: parts.joined(separator: "; "))
            ]
        } catch {
            return [Check(name: "backup", isHealthy: false, detail: "\(error)")]
        }
    }
}
