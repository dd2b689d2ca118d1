import Basics
package import Documents
package import Host
package import MemberFiles

/// The settings files that releases before 0.8 kept, on their way to one `host.json`.
///
/// The conversion happens in memory, so a command can read an old directory without changing it.
/// To store the result, write `layout`, then `converted`, and then call `remove(from:)`. The old
/// files count until `converted` is in place, so a run that is interrupted can be repeated.
package struct OldFiles {
    /// All but `host.json`, which is replaced.
    package static let names: [String] = [
        "network.json", "runtime.json", "backup.json", "flags.json", "settings.json",
    ]

    /// Each is nil if the directory lacks that file.
    var host: JSON?
    var network: JSON?
    var runtime: JSON?
    var backup: JSON?
    var flags: JSON?
    var settings: JSON?
    package internal(set) var layout: ClusterLayout?

    /// Whether a Kubernetes cluster or a store has been started in the directory.
    let hasKeys: Bool
    let hasKubeconfig: Bool
    /// Whether a network process of release 0.3 or later has run here.
    let hasLastKnown: Bool
    /// The nodes whose agents have run here, and which no start has marked as removed.
    let formerNodes: [String]

    /// The contents of the new `host.json`, or nil if the directory has no settings.
    package internal(set) var converted: JSON?

    /// Reads the files and runs every migration. It changes nothing on the disk.
    ///
    /// - Parameter host: the contents of a `host.json` of format 1.
    package init(in directory: DataDirectory, host: JSON?) throws(HostError) {
        func read(_ name: String, formatMax: Int64 = 1) throws(HostError) -> JSON? {
            try StateFile("\(directory.path)/\(name)", formatMax: formatMax) { $0 }.get()
        }
        self.host = host
        network = try read("network.json", formatMax: 2)
        runtime = try read("runtime.json")
        backup = try read("backup.json")
        flags = try read("flags.json")
        settings = try read("settings.json")
        layout = try directory.layoutFile.get()
        hasKeys = Files.exists(directory.pkiPath)
        hasKubeconfig = Files.exists(directory.kubeconfigPath)
        hasLastKnown = Files.exists(directory.path + "/network/last-known")
        formerNodes = ClusterLayout.nodeNames(count: ClusterShape.agentsMax).filter {
            let folder: String = "\(directory.path)/\($0)"
            return Files.exists(folder + "/agent.log") && !Files.mayExist(folder + "/removed")
        }
        for migration in Migration.all { try migration.apply(&self) }
    }

    /// Call it once the new `host.json` is on the disk.
    package static func remove(from directory: DataDirectory) {
        for name in names { Files.remove("\(directory.path)/\(name)") }
    }
}
