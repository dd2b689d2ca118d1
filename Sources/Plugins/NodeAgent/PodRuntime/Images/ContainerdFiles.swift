import Basics
import CNode
package import Host
import PluginParameters

/// The directories and configuration of a node's private containerd.
package struct ContainerdFiles: Sendable {
    /// Images, containers and configuration.
    package let root: String
    /// Sockets and state that must not survive a reboot. The path is short, whatever the data
    /// directory's length, because socket paths are limited to 108 bytes.
    package let run: String
    package let log: String
    /// A symbolic link to the socket, for `ctr` and `crictl`.
    package let socketLink: String

    package init(nodeDirectory: String, clusterID: String) {
        let prefix = OwnNamespaces.current == nil ? Self.isolatedRoot(above: nodeDirectory) : ""
        let nodeDirectory: String = Files.resolved(nodeDirectory) ?? nodeDirectory
        let hash: UInt64 = PodNetwork.hash(clusterID + nodeDirectory)
        root = nodeDirectory + "/containerd"
        run = prefix + "/run/martlet/" + PodNetwork.hexadecimal(hash, digits: 15)
        log = nodeDirectory + "/containerd.log"
        socketLink = nodeDirectory + "/containerd.sock"
    }

    /// Where the host sees the root of a running isolated cluster. Empty for other clusters.
    private static func isolatedRoot(above nodeDirectory: String) -> String {
        let file = "\(Files.folder(of: nodeDirectory))/\(OwnNamespaces.folderName)/run/child_pid"
        return Files.kernelText(file).flatMap { Int32($0) }.map { "/proc/\($0)/root" } ?? ""
    }

    package var socket: String { run + "/containerd.sock" }
    package var config: String { root + "/config.toml" }
    /// A copy of the configuration with which the running containerd was started.
    package var loadedConfig: String { run + "/loaded.toml" }
    package var pidFile: String { root + "/pid" }
    /// The user's folder of additions to the configuration.
    package var dropIns: String { root + ".d" }
    /// The additions with which a sandbox last started.
    package var acceptedDropIns: String { root + "/accepted.toml" }
    /// The folders of the registries' settings and of the CNI configuration.
    package var hosts: String { run + "/hosts" }
    package var networks: String { run + "/cni" }
    /// Holds the CNI plugin's records of the addresses that are taken.
    package var addressFolder: String { run + "/addresses" }
    /// Holds the built-in images until they are imported.
    package var imageBuild: String { run + "/build" }
    /// The file of `RuncWithoutCgroups`; nil in a cluster that can create cgroups.
    package var runcScript: String? {
        OwnNamespaces.current == .withoutCgroups ? run + "/runc-without-cgroups" : nil
    }

    /// The folder in which a shim keeps the files of a running sandbox or container.
    package func bundle(of id: String) -> String {
        "\(run)/state/io.containerd.runtime.v2.task/k8s.io/\(id)"
    }

    /// The store of layers in a node's private containerd, which is laid out as an OCI image is.
    static func contentFolder(ofNode directory: String) -> String {
        directory + "/containerd/data/io.containerd.content.v1.content"
    }

    /// What `prepare` chose. An agent of release 0.3 left no record, and had a simpler rule.
    package var snapshotter: String {
        if let chosen: String = try? Files.readTextIfPresent(run + "/snapshotter") { return chosen }
        let isOnOverlay: Bool = unsafe martlet_is_on_overlay(root)
        return isOnOverlay || root.contains { ":,\\".contains($0) } ? "native" : "overlayfs"
    }

    /// Makes the folders and the link to the socket, and chooses the snapshotter. Blocking.
    package func prepare() throws(FileError) {
        try Files.makeDirectories(root)
        try Self.keep(try Snapshotter.choose(for: root), at: run + "/snapshotter")
        if let runcScript {
            try Self.keep(RuncWithoutCgroups.script, at: runcScript)
            Files.setMode(runcScript, 0o755)
        }
        // Root in a user namespace has to reach its container's root file system below these.
        for folder in ["/run/martlet", run] { Files.setMode(folder, 0o711) }
        Files.remove(socketLink)
        let prefix = Self.isolatedRoot(above: Files.folder(of: root))
        try Files.symbolicLink(socketLink, to: prefix + socket)
    }

    /// Makes a file hold the text. Returns whether it had to write. Blocking.
    @discardableResult
    package static func keep(_ text: String, at path: String) throws(FileError) -> Bool {
        guard try Files.readTextIfPresent(path) != text else { return false }
        try Files.makeDirectories(Files.folder(of: path))
        try Files.replace(path, with: Bytes(text.utf8))
        return true
    }
}
