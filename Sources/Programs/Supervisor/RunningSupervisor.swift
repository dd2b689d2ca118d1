import Basics
import Glibc
import Host

/// The `martlet up`, `server` or `agent` that holds a data directory's lock.
package struct RunningSupervisor {
    package let pid: Int32

    /// Nil if there is none. It does not touch the lock, so it cannot make a start fail.
    package init?(lockPath: String) {
        guard let lock = Files.identity(lockPath) else { return nil }
        let found: pid_t? = Files.kernelEntries("/proc").compactMap { pid_t($0) }.first { pid in
            let words = (Files.kernelText("/proc/\(pid)/cmdline") ?? "").split(separator: "\0")
            guard words.count > 1, ["up", "server", "agent"].contains(words[1]) else {
                return false
            }
            let folder: String = "/proc/\(pid)/fd"
            return Files.kernelEntries(folder).contains { name in
                Files.linkTarget("\(folder)/\(name)")?.hasSuffix("/lock") == true
                    && Files.identity("\(folder)/\(name)") == lock
            }
        }
        guard let found else { return nil }
        pid = found
    }

    /// The packaged systemd unit that runs it, and would start it again.
    package var unit: String? {
        let groups: String = Files.kernelText("/proc/\(pid)/cgroup") ?? ""
        return ["martlet-server", "martlet-agent"].first { groups.contains("/\($0).service") }
    }
}
