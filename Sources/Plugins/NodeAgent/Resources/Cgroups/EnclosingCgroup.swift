import Basics
import Glibc
import Host

/// The top of the cgroup tree as this process sees it. In a container that is the container's own
/// cgroup, with its limits; on a host it has none. Blocking.
public struct EnclosingCgroup: Sendable {
    private let root: String
    private let top: Cgroup

    public init(root: String = Cgroup.mountPoint) {
        self.root = root
        top = Cgroup(membership: "0::\n1:cpu,cpuacct,cpuset,memory,pids:", root: root)
    }

    /// The machine's memory, or the limit if that is less.
    public func memoryBytes(of machine: Int64) -> Int64 {
        let file: String = top.isV2 ? "memory.max" : "memory.limit_in_bytes"
        return min(machine, KernelFile(top.path(file)).number ?? machine)
    }

    /// The machine's processors, or as many as the quota and the CPU set allow, rounded up.
    public func processors(of machine: Int64) -> Int64 {
        let files: [String] = top.isV2 ? ["cpu.max"] : ["cpu.cfs_quota_us", "cpu.cfs_period_us"]
        let quota: [Int64] = files.flatMap { KernelFile(top.path($0)).rows.joined() }
            .compactMap { Int64($0) }.filter { $0 > 0 }
        var counts: [Int64] = [machine]
        if quota.count == 2 { counts.append((quota[0] - 1) / quota[1] + 1) }
        let set = KernelFile(top.path(top.isV2 ? "cpuset.cpus.effective" : "cpuset.cpus"))
        if let list: Substring = set.rows.first?.first {
            let ranges: [[Int64]] = list.split(separator: ",").map { range in
                range.split(separator: "-").compactMap { Int64($0) }
            }
            counts.append(ranges.reduce(0) { $0 + ($1.last ?? 0) - ($1.first ?? 0) + 1 })
        }
        return max(1, counts.min() ?? machine)
    }

    func usage() -> ComputeUsage? { top.usage() }

    /// Lets the cgroups below a container's use its controllers. With cgroups v2 it may then hold
    /// no process itself, so they all move to `init`. Does nothing on a host. A failure shows when
    /// a sandbox starts.
    public func delegate() {
        // Only the machine's root cgroup, which is exempt from that rule, has no type.
        guard top.isV2, Files.exists(root + "/cgroup.type") else { return }
        func words(_ file: String) -> [Substring] {
            Array(KernelFile("\(root)/\(file)").rows.joined())
        }
        func write(_ text: String, to file: String) {
            try? Files.write(Bytes(text.utf8), to: "\(root)/\(file)", mode: 0o644)
        }
        // A process may fork while the others move.
        for _ in 0..<20 {
            let left: [Substring] = words("cgroup.procs").filter { $0 != "0" }
            if left.isEmpty { break }
            unsafe mkdir(root + "/init", 0o755)
            for pid in left { write(String(pid), to: "init/cgroup.procs") }
        }
        for name in words("cgroup.controllers") { write("+\(name)", to: "cgroup.subtree_control") }
    }
}
