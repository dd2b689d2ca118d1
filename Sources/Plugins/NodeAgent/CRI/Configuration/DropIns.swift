import Basics
import Resources

/// The rules for the files that extend containerd's configuration. Pure.
///
/// containerd's own `imports` would not do: before 2.0, a file that mentions a plugin replaces all
/// of that plugin's settings.
package enum DropIns {
    private static let cri: [String] = ["plugins", "io.containerd.grpc.v1.cri"]

    /// What the agent relies on.
    private static let owned: [[String]] =
        [["root"], ["state"], ["imports"], ["required_plugins"], ["grpc", "address"]]
        + [
            "sandbox_image", "netns_mounts_under_state_dir", "containerd.snapshotter",
            "containerd.runtimes.runc.options.Root", "cni.bin_dir", "cni.bin_dirs", "cni.conf_dir",
        ].map { cri + $0.split(separator: ".").map(String.init) }

    /// Version 4 has moved these tables into plugins. `prefix` begins their keys in version 2.
    private static let servers: [String: (table: String, prefix: String)] = [
        "io.containerd.server.v1.grpc": ("grpc", ""),
        "io.containerd.server.v1.grpc-tcp": ("grpc", "tcp_"),
        "io.containerd.server.v1.ttrpc": ("ttrpc", ""),
        "io.containerd.server.v1.debug": ("debug", ""),
        "io.containerd.server.v1.metrics": ("metrics", ""),
        "io.containerd.metrics.v1.grpc-prometheus": ("metrics", ""),
    ]

    /// A file's settings under the keys of version 2. Throws for one that would undo `base`.
    package static func additions(in file: TOMLSettings, to base: TOMLSettings) throws
        -> TOMLSettings
    {
        var result = TOMLSettings()
        for (given, value) in file.sorted {
            let key: [String] = inVersion2(given)
            let isRegistry: Bool =
                key.starts(with: cri + ["registry"]) && key.dropFirst(3).first != "headers"
            if key == ["version"] {
                guard ["2", "3", "4"].contains(value.text) else {
                    throw value.fault("version must be 2, 3 or 4")
                }
            } else if owned.contains(key) || isRegistry {
                if value.unquoted == base.values[key]?.unquoted ?? "[]" { continue }
                // containerd 2.1 prints both of these keys, and one of them is empty.
                if ["bin_dir", "bin_dirs"].contains(key.last), ["", "[]"].contains(value.unquoted) {
                    continue
                }
                throw value.fault(
                    isRegistry
                        ? "registries are set with --registries"
                        : "Martlet sets \(TOMLSettings.name(given)) itself")
            } else if key.last == "SystemdCgroup" {
                let driver = base.cgroupDriver
                if value.text == "\(driver == .systemd)" { continue }
                throw value.fault("this node uses the \(driver) driver; remove SystemdCgroup")
            } else if let other = result.values[key], other.text != value.text {
                throw value.fault(
                    "\(TOMLSettings.name(given)) must have the same value as \(other.origin)")
            } else {
                result.values[key] = value
            }
        }
        return result
    }

    /// Throws for a key that containerd has ignored, given the configuration that it prints.
    package static func requireKnown(_ additions: TOMLSettings, in dump: TOMLSettings) throws {
        let known = Set(dump.values.keys.map { inVersion2($0).map { $0.lowercased() } })
        // It leaves out some empty values.
        for (key, value) in additions.sorted where !["", "[]"].contains(value.unquoted) {
            if known.contains(key.map { $0.lowercased() }) { continue }
            throw value.fault("this containerd has no setting \(TOMLSettings.name(key))")
        }
    }

    /// Martlet's own settings without those that belong to other releases of containerd, given
    /// the defaults that this one prints. Only the releases since 2.0 warn about such keys.
    package static func fitting(_ base: TOMLSettings, to defaults: TOMLSettings) -> TOMLSettings {
        guard let version = defaults.values[["version"]], version.text != "2" else { return base }
        var known: Set<[String]> = Set(defaults.values.keys.map { inVersion2($0) })
        let folder: [String] = cri + ["cni", "bin_dir"]
        let folders: [String] = cri + ["cni", "bin_dirs"]
        if known.contains(folders) { known.remove(folder) }
        let varying: [[String]] = [
            folder, folders, cri + ["disable_cgroup"], cri + ["enable_cdi"],
            ["plugins", "io.containerd.cri.v1.images", "use_local_image_pull"],
        ]
        var result: TOMLSettings = base
        for key in varying where !known.contains(key) { result.values[key] = nil }
        return result
    }

    /// Version 3 has split the CRI plugin. Keys that are new in its `images` part stay there.
    private static func inVersion2(_ key: [String]) -> [String] {
        let rest = Array(key.dropFirst(2))
        // A plugin's table would replace all of the older one, and with it the socket's path.
        if key.count == 3, key[0] == "plugins", let (table, prefix) = servers[key[1]] {
            // The socket and the TCP port share their limits.
            return [table, key[2].hasPrefix("max_") ? key[2] : prefix + key[2]]
        }
        if key.starts(with: ["plugins", "io.containerd.cri.v1.runtime"]) {
            // In version 2, that name belongs to a setting of the `images` part.
            return rest == ["stats_collect_period"] ? key : cri + rest
        }
        guard key.starts(with: ["plugins", "io.containerd.cri.v1.images"]) else { return key }
        switch rest.first {
        case "snapshotter", "disable_snapshot_annotations", "discard_unpacked_layers":
            return cri + ["containerd"] + rest
        case "registry", "image_decryption", "max_concurrent_downloads", "stats_collect_period",
            "image_pull_progress_timeout", "image_pull_with_sync_fs":
            return cri + rest
        default: return rest == ["pinned_images", "sandbox"] ? cri + ["sandbox_image"] : key
        }
    }
}
