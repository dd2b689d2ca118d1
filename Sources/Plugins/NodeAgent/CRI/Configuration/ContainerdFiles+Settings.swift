import Documents
import Host
import PluginParameters
import PodRuntime

extension ContainerdFiles {
    /// What Martlet sets. A JSON string is also a TOML string.
    func baseSettings(plugins: String, networks: String) -> String {
        """
        version = 2
        root = \(JSON.string(root + "/data"))
        state = "\(run)/state"
        # A shim writes a temporary file for each exec, and so for each run of an exec probe.
        temp = "\(run)/tmp"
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
        # The collector then looks for work once a second. By default, a fast disk makes it look
        # ten times as often, even when nothing happens.
        [plugins."io.containerd.gc.v1.scheduler"]
        pause_threshold = 0.0
        [plugins."io.containerd.grpc.v1.cri"]
        sandbox_image = "\(BuiltInImages.sandbox)"
        restrict_oom_score_adj = true
        netns_mounts_under_state_dir = true
        enable_unprivileged_ports = true
        enable_unprivileged_icmp = true
        enable_cdi = true\(Self.isolatedSettings)
        [plugins."io.containerd.grpc.v1.cri".containerd]
        snapshotter = "\(snapshotter)"
        [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
        runtime_type = "io.containerd.runc.v2"
        [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
        Root = "\(run)/runc"
        \(runcScript.map { "BinaryName = \(JSON.string($0))" } ?? "")
        \(otherHandlers)
        [plugins."io.containerd.grpc.v1.cri".cni]
        # containerd 2.1 replaces the first with the second. See DropIns.fitting.
        bin_dir = \(JSON.string(plugins))
        bin_dirs = [\(JSON.string(plugins))]
        conf_dir = \(JSON.string(networks))
        [plugins."io.containerd.grpc.v1.cri".registry]
        config_path = "\(hosts)"
        # From 2.1 on, pulls would go through a service that knows only overlayfs.
        [plugins."io.containerd.cri.v1.images"]
        use_local_image_pull = true

        """
    }

    /// Root in a user namespace cannot load an AppArmor profile.
    private static var isolatedSettings: String {
        guard let namespaces = OwnNamespaces.current else { return "" }
        return "\ndisable_apparmor = true"
            + (namespaces == .withoutCgroups ? "\ndisable_cgroup = true" : "")
    }

    /// The handlers for RuntimeClasses besides `runc`: those whose programs the host has.
    private var otherHandlers: String {
        let prefix: String = "[plugins.\"io.containerd.grpc.v1.cri\".containerd.runtimes."
        let likeRunc: KeyValuePairs<String, String> = [
            "crun": "crun", "nvidia": "nvidia-container-runtime",
            "nvidia-cdi": "nvidia-container-runtime.cdi",
        ]
        var lines: [String] = []
        for (name, program) in likeRunc {
            // NVIDIA's GPU operator installs outside the search path.
            let places: [String] = ["/usr/local/nvidia/toolkit/" + program, program]
            guard let path: String = places.compactMap(HostProgram.find).first else { continue }
            lines += [
                prefix + name + "]", "runtime_type = \"io.containerd.runc.v2\"",
                "options.BinaryName = \(JSON.string(path))", "options.Root = \"\(run)/\(name)\"",
            ]
        }
        for (name, version) in [("runsc", "v1"), ("kata", "v2")]
        where HostProgram.find("containerd-shim-\(name)-\(version)") != nil {
            lines += [prefix + name + "]", "runtime_type = \"io.containerd.\(name).\(version)\""]
        }
        return lines.joined(separator: "\n")
    }
}
