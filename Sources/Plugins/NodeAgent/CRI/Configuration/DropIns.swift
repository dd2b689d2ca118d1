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
                if !["2", "3"].contains(value.text) { throw value.fault("version must be 2 or 3") }
            } else if owned.contains(key) || isRegistry {
                if value.unquoted == base.values[key]?.unquoted ?? "[]" { continue }
                if key.last == "bin_dirs", value.unquoted == "[]" { continue }
                throw value.fault(
                    isRegistry
                        ? "registries are set with --registries"
                        : "Martlet sets \(TOMLSettings.name(given)) itself")
            } else if key.last == "SystemdCgroup" {
                let driver = base.cgroupDriver
                if value.text == "\(driver == .systemd)" { continue }
                throw value.fault("this node uses the \(driver) driver; remove SystemdCgroup")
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
        if key.starts(with: ["plugins", "io.containerd.cri.v1.runtime"]) { return cri + rest }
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
