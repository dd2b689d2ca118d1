import Glibc

/// What the kernel lets a process use, by its affinity and its cgroups.
package struct ProcessLimits {
    /// The cores of this process when it first asked; at least 1.
    package static let cores: Int = ProcessLimits().cores(of: sysconf(Int32(_SC_NPROCESSORS_ONLN)))

    /// The size of a group of event loops that serves clients. There are two even on one core, so
    /// that one slow request does not hold up all others.
    package static let eventLoops: Int = min(16, max(2, cores))

    private let read: (String) -> String?

    /// `read` returns the text of a file in /proc or /sys.
    package init(read: @escaping (String) -> String? = Files.kernelText) { self.read = read }

    /// The machine's cores, or as many as the affinity and every quota allow, rounded up.
    package func cores(of machine: Int) -> Int {
        var counts: [Int] = [machine]
        let status: [Substring] = read("/proc/self/status")?.split(separator: "\n") ?? []
        for line in status where line.hasPrefix("Cpus_allowed:") {
            let digits: [Int] = line.drop { $0 != ":" }.compactMap(\.hexDigitValue)
            counts.append(digits.reduce(0) { $0 + $1.nonzeroBitCount })
        }
        let files: [String] = ["cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"]
        for quota in numbers(of: "cpu", in: files) where quota.count == 2 {
            counts.append(Int(clamping: (quota[0] - 1) / quota[1] + 1))
        }
        return max(1, counts.min() ?? machine)
    }

    /// The machine's memory, or the lowest limit if that is less.
    package func memoryBytes(of machine: UInt64) -> UInt64 {
        numbers(of: "memory", in: ["memory.max", "memory.limit_in_bytes"]).joined()
            .reduce(machine, min)
    }

    /// The positive numbers in these files, for the process's cgroup and each one around it.
    private func numbers(of controller: Substring, in files: [String]) -> [[UInt64]] {
        var found: [[UInt64]] = []
        for line in read("/proc/self/cgroup")?.split(separator: "\n") ?? [] {
            let parts = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard parts.count == 3,
                parts[1].isEmpty || parts[1].split(separator: ",").contains(controller)
            else { continue }
            let root: [Substring] = ["/sys/fs/cgroup"] + (parts[1].isEmpty ? [] : [controller])
            var names: [Substring] = parts[2].split(separator: "/")
            repeat {
                let folder: String = (root + names).joined(separator: "/")
                let words: [Substring] = files.compactMap { read("\(folder)/\($0)") }
                    .flatMap { $0.split(whereSeparator: \.isWhitespace) }
                found.append(words.compactMap { UInt64($0) }.filter { $0 > 0 })
            } while names.popLast() != nil
        }
        return found
    }
}
