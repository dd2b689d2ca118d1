import Basics
package import Host
package import HostFiles
import Isolation
import Launcher
import PodRuntime
import Server
import ServiceProxy
package import Supervisor

/// Removes from this host what the cluster in one data directory left running.
package struct HostReset {
    private let hostFiles: StoredHost
    private var directory: DataDirectory { hostFiles.directory }
    private let layout: ClusterLayout
    private let network: NetworkSettings

    /// Throws for a directory without a cluster, so a mistyped path deletes nothing.
    package init(_ hostFiles: StoredHost) throws(HostError) {
        self.hostFiles = hostFiles
        layout = try hostFiles.layout
        network = try hostFiles.network
    }

    /// `confirm` runs when the cluster is known to be stopped, and before anything is changed.
    package func run(deletingData: Bool, notify: Notify, confirm: () async throws -> Void)
        async throws
    {
        var locks: [DirectoryLock] = []
        defer { for lock in locks { lock.release() } }
        let replicas: [String] = layout.replicas.map { directory.replicaPath($0.number) + "/lock" }
        for path in [directory.lockPath, directory.path + "/network.lock"] + replicas
        where Files.exists(path) {
            locks.append(try DirectoryLock(path: path, holder: "martlet"))
        }
        await ServiceRestart(directory).endLeftovers()
        guard try !isRangeServed() || layout.isStoreOnly else {
            throw HostError(
                "a running cluster uses the pod range \(network.clusterRange); stop it first")
        }
        try await confirm()
        // What an isolated cluster had has ended with its namespaces.
        let nodes: [String] = directory.isIsolated ? [] : layout.nodes
        for node in nodes { try await AgentProcess(hostFiles: hostFiles, node: node).stopPods() }
        if NetworkSettings.hasHostAddress, !layout.isStoreOnly, !directory.isIsolated {
            try await removeNetwork()
        }
        RunFolder.remove(ofHost: directory.path)
        notify(.progress("removed containers, mounts, links and rules"))
        guard deletingData else {
            return notify(.progress("kept \(directory.path)", remedy: .deleteData))
        }
        // A joined host keeps its pods' logs outside the directory.
        for pods in nodes.map({ directory.nodePath($0) + "/pods" }) {
            for uid in try Files.directories(in: pods) {
                try PodDirectory(path: pods + "/" + uid).remove()
            }
        }
        try Self.requireNoMounts(below: directory)
        let links: [String] = try Files.directories(in: directory.path).compactMap { name in
            let storage: String = "\(directory.path)/\(name)/storage"
            let inside: String = (Files.resolved(directory.path) ?? directory.path) + "/"
            return Files.resolved(storage).flatMap { $0.hasPrefix(inside) ? nil : $0 }
        }
        try await onThread { [directory] in try SubordinateFiles.remove(in: directory) }
        // This does not follow links or descend into mounts.
        Files.removeContents(of: directory.path)
        if let name = try Files.names(directory.path).first {
            throw HostError(
                "cannot delete \(directory.path)/\(name); is something mounted there?")
        }
        Files.remove(directory.path)
        notify(.progress("deleted \(directory.path)"))
        for target in links {
            notify(.progress("kept the volumes in \(target), to which it had a link"))
        }
    }

    /// Discards what a stopped cluster has in memory, without reading its settings. Blocking.
    package static func dropMemory(of directory: DataDirectory) throws {
        for name in try Files.directories(in: directory.path) where name.hasPrefix("node-") {
            try PodDirectory.unmountVolumes(ofNode: "\(directory.path)/\(name)")
        }
        RunFolder.remove(ofHost: directory.path)
    }

    /// Throws if a mount would stop the directory's deletion halfway. Blocking.
    package static func requireNoMounts(below directory: DataDirectory) throws {
        let folder = Files.resolved(directory.path) ?? directory.path
        if let path = try MountTable().first(below: folder)?.point {
            throw HostError(
                "the store, keys and volumes are kept, because something is mounted at \(path);"
                    + " unmount it, which keeps its files, and run this again")
        }
    }

    /// Links and tables are named after the pod range, which another cluster may have by now.
    package func isRangeServed() throws -> Bool {
        if directory.isIsolated { return false }
        let address: String = Bytes(network.hostAddress.bytes.reversed()).hex.uppercased()
        return try Files.loadText("/proc/net/tcp").split(separator: "\n").contains {
            let fields: [Substring] = $0.split(separator: " ")
            let listening: Substring = "0A"
            return fields.count > 3 && fields[1].hasPrefix(address) && fields[3] == listening
        }
    }

    private func removeNetwork() async throws {
        let hosts: [HostTopology] = try NetworkProcess(
            hostFiles: hostFiles, kubernetes: KubernetesOptions(), link: nil
        ).topologies(network)
        try await HostCleanup.run(
            table: network.tableName, interface: network.interfaceName, hosts: hosts)
    }
}
