import Basics
import Host

/// A control group: one directory with cgroups v2, one for each hierarchy with v1. Blocking.
public struct Cgroup: Sendable {
    public static let mountPoint: String = "/sys/fs/cgroup"

    let isV2: Bool
    /// By controller. The unified hierarchy has the empty name.
    var directories: [String: String] = [:]

    /// The cgroup that each mount point shows. With v1, a container sees only its own subtree,
    /// although /proc/PID/cgroup has whole paths.
    private static let subtrees: [String: String] = {
        var found: [String: String] = [:]
        for mount in (try? MountTable())?.entries ?? [] where mount.type == "cgroup" {
            if mount.root != "/" { found[mount.point] = mount.root }
        }
        return found
    }()

    /// `membership` is the text of /proc/PID/cgroup.
    public init(membership: String, root: String = Cgroup.mountPoint) {
        isV2 = Files.exists(root + "/cgroup.controllers")
        for line in membership.split(separator: "\n") {
            let parts: [Substring] = line.split(
                separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard parts.count == 3 else { continue }
            if parts[1].isEmpty {
                directories[""] = isV2 ? "\(root)\(parts[2])" : "\(root)/unified\(parts[2])"
            }
            let names: Substring = parts[1].trimmingPrefix("name=")
            let path: Substring = parts[2].trimmingPrefix(Self.subtrees["\(root)/\(names)"] ?? "")
            for name in names.split(separator: ",") where !isV2 {
                directories[String(name)] = "\(root)/\(name)\(path)"
            }
        }
    }

    /// The cgroup of a container, given one of its processes; nil if that has ended.
    public init?(container id: String, process: Int32) {
        var lines: [Substring] = []
        for line in (Files.kernelText("/proc/\(process)/cgroup") ?? "").split(separator: "\n") {
            // The process may have moved itself further down.
            guard let name = line.firstRange(of: id) else { continue }
            lines.append(line[..<(line[name.upperBound...].firstIndex(of: "/") ?? line.endIndex)])
        }
        guard !lines.isEmpty else { return nil }
        self.init(membership: lines.joined(separator: "\n"))
    }

    /// Empty if the file's controller is not mounted.
    func path(_ file: String) -> String {
        let controller: String = isV2 ? "" : String(file.prefix { $0 != "." })
        return directories[controller].map { $0 + "/" + file } ?? ""
    }

    /// Whether it is at the mount point in every hierarchy of v1.
    var isTop: Bool {
        directories.values.allSatisfy {
            $0.trimmingPrefix(Self.mountPoint).split(separator: "/").count == 1
        }
    }

    /// The file that pauses its processes; empty if there is no freezer.
    package var freezerFile: String { path(isV2 ? "cgroup.freeze" : "freezer.state") }

    /// Nil if the cgroup is gone.
    public func usage() -> ComputeUsage? {
        let cpu = KernelFile(path("cpu.stat"))
        let memory = KernelFile(path("memory.stat"))
        guard !cpu.rows.isEmpty || !memory.rows.isEmpty else { return nil }
        func number(_ file: String) -> Int64 { KernelFile(path(file)).number ?? 0 }
        var usage = ComputeUsage()
        usage.cpuNanoseconds =
            isV2 ? cpu["usage_usec"].saturatingMultiply(1_000) : number("cpuacct.usage")
        usage.periods = cpu["nr_periods"]
        usage.throttledPeriods = cpu["nr_throttled"]
        usage.throttledNanoseconds =
            isV2 ? cpu["throttled_usec"].saturatingMultiply(1_000) : cpu["throttled_time"]
        usage.memoryBytes = number(isV2 ? "memory.current" : "memory.usage_in_bytes")
        let inactive: Int64 = memory[isV2 ? "inactive_file" : "total_inactive_file"]
        usage.workingSetBytes = max(0, usage.memoryBytes - inactive)
        usage.rssBytes = memory[isV2 ? "anon" : "total_rss"]
        usage.cacheBytes = memory[isV2 ? "file" : "total_cache"]
        usage.swapBytes =
            isV2
            ? KernelFile(path("memory.swap.current")).number : memory.numbers("total_swap").first
        usage.pageFaults = memory[isV2 ? "pgfault" : "total_pgfault"]
        usage.majorPageFaults = memory[isV2 ? "pgmajfault" : "total_pgmajfault"]
        usage.threads = number("pids.current")
        return usage
    }
}
