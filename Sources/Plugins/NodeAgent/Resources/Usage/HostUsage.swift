import Basics
import Glibc

/// /proc counts CPU time in ticks of this length.
let nanosecondsPerTick: Int64 = 1_000_000_000 / Int64(max(1, sysconf(Int32(_SC_CLK_TCK))))

extension NodeUsage {
    /// Reads what is left of the host's memory and process ids. Blocking.
    public mutating func readSupplies() {
        let info = KernelFile("/proc/meminfo")
        memory = Supply(capacity: info["MemTotal"] * 1_024, available: info["MemAvailable"] * 1_024)
        compute.memoryBytes = memory.capacity - info["MemFree"] * 1_024
        compute.workingSetBytes = memory.capacity - memory.available
        compute.rssBytes = info["AnonPages"] * 1_024
        compute.cacheBytes = info["Cached"] * 1_024
        compute.swapBytes = (info["SwapTotal"] - info["SwapFree"]) * 1_024
        let enclosing = EnclosingCgroup()
        let allowed: Int64 = enclosing.memoryBytes(of: memory.capacity)
        if allowed < memory.capacity, let own: ComputeUsage = enclosing.usage() {
            let free: Int64 = min(memory.available, max(0, allowed - own.workingSetBytes))
            memory = Supply(capacity: allowed, available: free)
            (compute.memoryBytes, compute.workingSetBytes) = (own.memoryBytes, own.workingSetBytes)
            (compute.rssBytes, compute.cacheBytes) = (own.rssBytes, own.cacheBytes)
            compute.swapBytes = own.swapBytes
        }
        let tasks: Substring? = KernelFile("/proc/loadavg").rows.first?.dropFirst(3).first
        compute.threads = Int64(tasks?.split(separator: "/").last ?? "") ?? 0
        let limits: [Int64] = ["pid_max", "threads-max"].compactMap {
            KernelFile("/proc/sys/kernel/" + $0).number
        }
        let limit: Int64 = limits.min() ?? 0
        processIDs = Supply(capacity: limit, available: limit - compute.threads)
    }

    /// Reads the host's CPU, paging, disk and network counters. Blocking.
    public mutating func readCounters() {
        let statistics = KernelFile("/proc/stat")
        // User, nice, system and the two kinds of interrupts.
        for (column, ticks) in statistics.numbers("cpu").enumerated()
        where [0, 1, 2, 5, 6].contains(column) {
            compute.cpuNanoseconds = compute.cpuNanoseconds.saturatingAdd(
                ticks.saturatingMultiply(nanosecondsPerTick))
        }
        bootTime = WallTime(seconds: statistics["btime"])
        let machine = Int64(sysconf(Int32(_SC_NPROCESSORS_ONLN)))
        let enclosing = EnclosingCgroup()
        processors = enclosing.processors(of: machine)
        if processors < machine, let own: ComputeUsage = enclosing.usage() {
            compute.cpuNanoseconds = own.cpuNanoseconds
        }
        let paging = KernelFile("/proc/vmstat")
        compute.pageFaults = paging["pgfault"]
        compute.majorPageFaults = paging["pgmajfault"]
        interfaces = InterfaceUsage.all(process: getpid())
        diskTraffic = DiskTraffic.ofHost()
    }
}

extension FileSystemUsage {
    /// The file system that holds `path`. Blocking.
    public init(at path: String) {
        self.init()
        var status = statvfs()
        guard unsafe statvfs(path, &status) == 0 else { return }
        let unit = Int64(clamping: status.f_frsize)
        bytes.capacity = Int64(clamping: status.f_blocks).saturatingMultiply(unit)
        bytes.available = Int64(clamping: status.f_bavail).saturatingMultiply(unit)
        inodes.capacity = Int64(clamping: status.f_files)
        inodes.available = Int64(clamping: status.f_ffree)
        used.bytes = bytes.capacity - Int64(clamping: status.f_bfree).saturatingMultiply(unit)
        used.inodes = inodes.capacity - inodes.available
    }
}

extension InterfaceUsage {
    /// The interfaces in a process's network namespace, without loopback and pods' links. Blocking.
    public static func all(process: Int32) -> [InterfaceUsage] {
        var result: [InterfaceUsage] = []
        for row in KernelFile("/proc/\(process)/net/dev").rows {
            let counts: [Int64] = row.dropFirst().compactMap { Int64($0) }
            guard counts.count == 16, row[0] != "lo", !row[0].hasPrefix("veth") else { continue }
            func direction(_ first: Int) -> Direction {
                Direction(
                    bytes: counts[first], packets: counts[first + 1], errors: counts[first + 2],
                    dropped: counts[first + 3])
            }
            result.append(
                InterfaceUsage(name: String(row[0]), received: direction(0), sent: direction(8)))
        }
        return result
    }
}
