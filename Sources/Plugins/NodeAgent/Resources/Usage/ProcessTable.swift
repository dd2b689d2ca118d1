import Glibc
import Host

/// The host's processes, for the usage of containers that have no cgroup. Blocking.
public struct ProcessTable {
    private var usages: [Int32: ComputeUsage] = [:]
    private var parents: [Int32: Int32] = [:]
    public private(set) var children: [Int32: [Int32]] = [:]

    public init() {
        let pageBytes = Int64(sysconf(Int32(_SC_PAGESIZE)))
        for name in Files.kernelEntries("/proc") {
            // The command name ends at the last parenthesis, and may contain anything.
            guard let pid = Int32(name), let line = Files.kernelText("/proc/\(name)/stat")?.utf8,
                let end = line.lastIndex(of: UInt8(ascii: ")"))
            else { continue }
            let fields: [Int64] = line[end...].split(separator: 0x20, maxSplits: 23).map {
                Int64(Substring($0)) ?? 0
            }
            guard fields.count > 22 else { continue }
            var usage = ComputeUsage()
            // Its own time and that of the children it has waited for.
            usage.cpuNanoseconds = fields[12...15].reduce(0, &+) &* nanosecondsPerTick
            usage.pageFaults = fields[8] &+ fields[9]
            usage.majorPageFaults = fields[10] &+ fields[11]
            usage.threads = fields[18]
            usage.rssBytes = fields[22] &* pageBytes
            usage.memoryBytes = usage.rssBytes
            usage.workingSetBytes = usage.rssBytes
            usages[pid] = usage
            parents[pid] = Int32(clamping: fields[2])
            children[Int32(clamping: fields[2]), default: []].append(pid)
        }
    }

    /// Nil if the container has ended.
    public func usage(ofContainer pid: Int32) -> ComputeUsage? {
        guard parents[pid] != nil else { return nil }
        return members(ofContainer: pid).compactMap { usages[$0] }.reduce(ComputeUsage(), +)
    }

    /// A container's first process and its descendants. If it has its own PID namespace, also
    /// what its parent started there for an exec.
    package func members(ofContainer pid: Int32) -> Set<Int32> {
        guard let parent = parents[pid] else { return [] }
        var members: Set<Int32> = tree(pid)
        if let own = Self.namespace(pid), own != Self.namespace(getpid()) {
            members.formUnion(
                tree(parent).subtracting(members).filter { Self.namespace($0) == own })
        }
        return members
    }

    private static func namespace(_ pid: Int32) -> String? {
        Files.linkTarget("/proc/\(pid)/ns/pid")
    }

    private func tree(_ root: Int32) -> Set<Int32> {
        var found: Set<Int32> = []
        var pending: [Int32] = [root]
        while let pid = pending.popLast() {
            if found.insert(pid).inserted { pending += children[pid] ?? [] }
        }
        return found
    }
}
