package import Basics
package import ClusterSettings
import Documents
import Glibc
import Host
import Migrations
import Supervisor

/// `DATA-DIR/host.json`: the one file with a host's settings. A local cluster's hosts share it.
///
/// A section is nil until a start has decided it.
package struct HostFile: Codable, Sendable, Equatable {
    static let formatVersion: Int64 = 2

    private var format: Int64 = HostFile.formatVersion
    /// What the next start repeats.
    package var settings: RememberedFlags?
    /// The host's place in a cluster of several machines. Nil for a local cluster.
    package var member: HostSettings?
    package var network: NetworkSettings?
    package var runtime: RuntimeSettings?
    package var backups: BackupSettings?
    /// This server's flags that write settings of the whole cluster.
    package var clusterSettings: SettingFlags?

    package init() {}

    package func encoded() throws -> Bytes { try JoinCoding.encode(self) + [0x0a] }
}

extension DataDirectory {
    /// Where a joined host keeps its data unless it is told otherwise.
    package static let hostDefault: String = "/var/lib/martlet"

    package var hostPath: String { path + "/host.json" }

    /// Whether this is one host of a cluster of several machines.
    package var isJoinedHost: Bool {
        // Only such a host has this folder, which tells if the file is damaged.
        guard let found = try? hostDocument() else { return Files.isListed(path + "/node") }
        return found.json?["member"] != nil
    }

    /// The file in the present format, and the old files if it had to be converted from those.
    private func hostDocument() throws(HostError) -> (json: JSON?, old: OldFiles?) {
        let json: JSON? = try StateFile(hostPath, formatMax: HostFile.formatVersion) { $0 }.get()
        if json?["format"]?.intValue == HostFile.formatVersion { return (json, nil) }
        let old = try OldFiles(in: self, host: json)
        return old.converted == nil ? (nil, nil) : (old.converted, old)
    }

    /// The settings, and the layout if a migration has converted it.
    func readHostFile() throws(HostError) -> (file: HostFile?, old: OldFiles?) {
        let (json, old): (JSON?, OldFiles?) = try hostDocument()
        do {
            let file: HostFile? = try json.map { try JoinCoding.decode($0.bytes()) }
            try file?.network?.check()
            return (file, old)
        } catch {
            let place: String = old == nil ? hostPath : "the settings files in \(path)"
            throw HostError(wrapping: error).prefixed(place)
        }
    }

    /// Changes `host.json` and returns what it then holds. Several processes of a host do this, so
    /// they take turns. An unchanged file is not written.
    @discardableResult
    package func updateSettings(_ change: (inout HostFile) throws -> Void) throws -> HostFile {
        try FolderLock.replacing(hostPath) {
            let (found, old): (HostFile?, OldFiles?) = try readHostFile()
            var file: HostFile = found ?? HostFile()
            try change(&file)
            guard file != found ?? HostFile() else { return file }
            // This release's supervisor converts the files first. An earlier one still uses them.
            if old != nil, let holder = RunningSupervisor(lockPath: lockPath),
                holder.pid != getpid()
            {
                throw HostError("\(path) still runs with an earlier release; restart it first")
            }
            try save(file, replacing: old)
            return file
        }
    }

    /// Changes a joined host's section, and returns it. Nil for a local cluster.
    @discardableResult
    package func updateHost(_ change: (inout HostSettings) throws -> Void) throws -> HostSettings? {
        try updateSettings { file in
            guard var host: HostSettings = file.member else { return }
            try change(&host)
            file.member = host
        }.member
    }

    /// Stores the files of an earlier release in the present format. The caller holds the lock.
    package func migrate() throws {
        try FolderLock.replacing(hostPath) {
            let (file, old): (HostFile?, OldFiles?) = try readHostFile()
            if try layoutFile.get()?.hasSettings == true, try !Files.isPresent(hostPath) {
                throw HostError(
                    "\(hostPath) is missing, and with it the cluster's runtime, ranges and flags;"
                        + #" put it back, or write {"format": 2} there and give the flags again"#)
            }
            for node in try layoutFile.get()?.nodes ?? [] {
                try OldAddressFiles.move(fromNode: nodePath(node))
            }
            guard let file else { return }
            // The last run may have ended before it removed the old files.
            if old == nil { OldFiles.remove(from: self) } else { try save(file, replacing: old) }
        }
    }

    private func save(_ file: HostFile, replacing old: OldFiles?) throws {
        if let layout: ClusterLayout = old?.layout { try updateLayout { $0 = layout } }
        try Files.save(hostPath, try file.encoded(), mode: 0o600)
        try Files.syncFolder(of: hostPath)
        if old != nil { OldFiles.remove(from: self) }
    }
}
