import Basics
import Glibc
import Host

/// The cgroup above all containers of a node.
///
/// CPU requests are weights among siblings. Without this parent, a container that requests little
/// would compete with the host's processes directly, and starve whenever the host is busy.
struct PodsCgroup: Sendable {
    private static let root: String = "/sys/fs/cgroup"

    /// The `cgroup_parent` of CRI.
    let parent: String
    /// One for each hierarchy; none in somebody else's runtime.
    private var directories: [String] = []

    init(name: String, isPrivate: Bool) {
        let isV2: Bool = Files.exists(Self.root + "/cgroup.controllers")
        // With cgroups v1, a relative path keeps containers within the runtime's own limits. With
        // v2, a cgroup that has processes cannot have children.
        let prefix: String = isV2 ? "/" : ""
        guard isPrivate else {
            // A runtime with the systemd driver accepts only a slice.
            parent =
                Files.isDirectory("/run/systemd/system") ? "/martlet.slice" : prefix + "martlet"
            return
        }
        parent = prefix + name
        if isV2 {
            directories = [Self.root + parent]
            return
        }
        for line in (Files.readText("/proc/self/cgroup") ?? "").split(separator: "\n") {
            let parts: [Substring] = line.split(
                separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard parts.count == 3 else { continue }
            let hierarchy: Substring =
                parts[1].isEmpty ? "unified" : parts[1].trimmingPrefix("name=")
            directories.append("\(Self.root)/\(hierarchy)\(parts[2])/\(name)")
        }
    }

    /// Weighs the pods like one host process for each core. If that fails, the runtime still
    /// creates the cgroup, with the default weight.
    func create(processors: Int64) {
        let weights: [String: Int64] = [
            "cpu.shares": processors * 1_024, "cpu.weight": min(processors * 100, 10_000),
        ]
        for directory in directories {
            unsafe mkdir(directory, 0o755)
            for (file, weight) in weights where Files.exists("\(directory)/\(file)") {
                try? Files.write(Bytes("\(weight)".utf8), to: "\(directory)/\(file)", mode: 0o644)
            }
        }
    }

    /// The kernel refuses to remove a cgroup that has processes.
    func remove() {
        for directory in directories {
            for child in Files.list(directory) { unsafe rmdir(directory + "/" + child) }
            unsafe rmdir(directory)
        }
    }
}
