import Destinations
import Host
package import HostFiles
import Keyspace
import KeyspaceInspection
import Kinds
import Objects
import Restoring
import Store
import Views

/// What a data directory holds that no new cluster would bring back. Blocking.
package enum ResetLosses {
    /// One line for each local volume, deleted ones too, and each backup inside the directory.
    package static func lines(in hostFiles: StoredHost) throws -> [String] {
        let directory: DataDirectory = hostFiles.directory
        let folders: [String] = try Files.directories(in: directory.path)
        let claims: [String: String] = claims(
            replicas: folders.filter { $0.hasPrefix("replica-") }.map { "\(directory.path)/\($0)" })
        // The directories decide, because an agent's host has no store to ask.
        var holders: [String] = folders.map { "\(directory.path)/\($0)/storage" }
        let restored: String = directory.path + "/restored-volumes"
        holders += try Files.directories(in: restored).map { "\(restored)/\($0)" }
        let inside: String = (Files.resolved(directory.path) ?? directory.path) + "/"
        var lines: [String] = []
        // What a link leads to stays.
        for holder in holders where Files.resolved(holder)?.hasPrefix(inside) != false {
            for name in try Files.directories(in: holder) where !name.hasPrefix(".") {
                lines.append("volume \(holder)/\(name)" + (claims[name].map { ", of \($0)" } ?? ""))
            }
            for time in try Files.directories(in: holder + "/.trash") where Int64(time) != nil {
                let folder: String = "\(holder)/.trash/\(time)"
                lines += try Files.directories(in: folder).map { "deleted volume \(folder)/\($0)" }
            }
        }
        var known: [String: BackupListing.Entry] = [:]
        // These only add dates, so damaged settings do not hide the backups.
        for entry in (try? BackupListing.local(hostFiles)) ?? [] {
            known[Files.resolved(entry.location) ?? entry.location] = entry
        }
        for (kind, path) in try StrayBackups.find(in: directory) {
            let entry: BackupListing.Entry? = known[Files.resolved(path) ?? path]
            lines.append(entry.map { "\($0.kind) \(path), of \($0.created)" } ?? "\(kind) \(path)")
        }
        return lines
    }

    /// The claims by the names of their volumes. They only explain the list, so a keyspace that
    /// cannot be read gives none.
    private static func claims(replicas: [String]) -> [String: String] {
        var claims: [String: String] = [:]
        for replica in replicas where claims.isEmpty {
            let folder: String = replica + "/keyspace"
            // A torn file could crash LMDB.
            guard (try? KeyspaceAudit.run(directory: folder)) != nil else { continue }
            _ = try? KeyspaceInspector(directory: folder, replica: replica).values(
                ResourceKind.persistentVolume.prefix(), revision: 0
            ) { found in
                guard let json = try? StoredValue(found.value).decode() else { return }
                let volume = CoreV1.PersistentVolume(json)
                guard let name = volume.metadata.name.ifPresent,
                    let namespace = volume.spec.claimRef.namespace.ifPresent,
                    let claim = volume.spec.claimRef.name.ifPresent
                else { return }
                claims[name] = "the claim \(namespace)/\(claim)"
            }
        }
        return claims
    }
}
