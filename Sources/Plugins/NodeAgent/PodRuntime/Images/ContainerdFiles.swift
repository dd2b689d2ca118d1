import Basics
import CNode
import Documents
package import Host
package import PluginSettings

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
        let nodeDirectory: String = Files.resolved(nodeDirectory) ?? nodeDirectory
        let hash: UInt64 = PodNetwork.hash(clusterID + nodeDirectory)
        root = nodeDirectory + "/containerd"
        run = "/run/martlet/" + PodNetwork.hexadecimal(hash, digits: 15)
        log = nodeDirectory + "/containerd.log"
        socketLink = nodeDirectory + "/containerd.sock"
    }

    package var socket: String { run + "/containerd.sock" }
    package var config: String { root + "/config.toml" }
    /// A copy of the configuration with which the running containerd was started.
    package var loadedConfig: String { run + "/loaded.toml" }
    package var pidFile: String { root + "/pid" }

    /// What `write` chose. An agent of release 0.3 left no record, and had a simpler rule.
    package var snapshotter: String {
        if let chosen: String = try? Files.readTextIfPresent(run + "/snapshotter") { return chosen }
        let isOnOverlay: Bool = unsafe martlet_is_on_overlay(root)
        return isOnOverlay || root.contains { ":,\\".contains($0) } ? "native" : "overlayfs"
    }

    package func write(network: PodNetwork, plugins: String, mirrors: [RegistryMirror])
        throws(FileError)
    {
        try Files.makeDirectories(root)
        try Files.makeDirectories(run + "/cni")
        // Root in a user namespace has to reach its container's root file system below these.
        for folder in ["/run/martlet", run] { Files.setMode(folder, 0o711) }
        let chosen: String = try Snapshotter.choose(for: root)
        try Files.replace(run + "/snapshotter", with: Bytes(chosen.utf8))
        let cni: JSON = network.cniConfiguration(addressFolder: run + "/addresses")
        try Files.replace(run + "/cni/10-martlet.conflist", with: cni.bytes())
        let folders = network.node.cni ?? (configuration: run + "/cni", plugins: plugins)
        let text: String = toml(plugins: folders.plugins, networks: folders.configuration)
        try Files.replace(config, with: Bytes(text.utf8))
        Files.remove(run + "/hosts")
        for (host, entries) in Dictionary(grouping: mirrors, by: \.host) {
            let text: String = RegistryMirror.hostsFile(entries)
            try Files.makeDirectories("\(run)/hosts/\(host)")
            try Files.write(Bytes(text.utf8), to: "\(run)/hosts/\(host)/hosts.toml")
        }
        Files.remove(socketLink)
        try Files.symbolicLink(socketLink, to: socket)
    }

    /// The handlers for RuntimeClasses besides `runc`: those whose programs the host has.
    private var otherHandlers: String {
        let prefix: String = "[plugins.\"io.containerd.grpc.v1.cri\".containerd.runtimes."
        var lines: [String] = []
        if let program: String = HostProgram.find("crun") {
            lines += [
                prefix + "crun]", "runtime_type = \"io.containerd.runc.v2\"",
                prefix + "crun.options]",
                "BinaryName = \(JSON.string(program))", "Root = \"\(run)/crun\"",
            ]
        }
        for (name, version) in [("runsc", "v1"), ("kata", "v2")]
        where HostProgram.find("containerd-shim-\(name)-\(version)") != nil {
            lines += [prefix + name + "]", "runtime_type = \"io.containerd.\(name).\(version)\""]
        }
        return lines.joined(separator: "\n")
    }

    /// A JSON string is also a TOML string.
    private func toml(plugins: String, networks: String) -> String {
        """
        # Written by the node agent at each start.
        version = 2
        root = \(JSON.string(root + "/data"))
        state = "\(run)/state"
        required_plugins = ["io.containerd.grpc.v1.cri"]
        disabled_plugins = [
          "io.containerd.internal.v1.opt", "io.containerd.nri.v1.nri",
          "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs",
          "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.zfs",
        ]
        [debug]
        level = "warn"
        # At its start, containerd kills the containers of a shim that does not answer in time.
        [timeouts]
        "io.containerd.timeout.shim.load" = "60s"
        "io.containerd.timeout.task.state" = "30s"
        [grpc]
        address = "\(socket)"
        [plugins."io.containerd.grpc.v1.cri"]
        sandbox_image = "\(BuiltInImages.sandbox)"
        restrict_oom_score_adj = true
        netns_mounts_under_state_dir = true
        enable_unprivileged_ports = true
        enable_unprivileged_icmp = true
        enable_cdi = true
        [plugins."io.containerd.grpc.v1.cri".containerd]
        snapshotter = "\(snapshotter)"
        [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
        runtime_type = "io.containerd.runc.v2"
        [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
        Root = "\(run)/runc"
        \(otherHandlers)
        [plugins."io.containerd.grpc.v1.cri".cni]
        bin_dir = \(JSON.string(plugins))
        conf_dir = \(JSON.string(networks))
        [plugins."io.containerd.grpc.v1.cri".registry]
        config_path = "\(run)/hosts"

        """
    }
}
