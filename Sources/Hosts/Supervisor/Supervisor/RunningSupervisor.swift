import Basics
import Glibc
import Host

/// The supervisor that holds a data directory's lock.
package struct RunningSupervisor {
    package let pid: Int32

    /// Nil if there is none. It does not touch the lock, so it cannot make a start fail. It also
    /// finds one whose directory was at that place, and has been deleted or moved.
    package init?(lockPath: String) {
        let (locks, wanted) = (HeldLock.all(), Files.identity(lockPath))
        let holder = locks.first { wanted != nil && $0.identity == wanted }
        guard let found = holder ?? locks.first(where: { $0.wasIn(Files.folder(of: lockPath)) })
        else { return nil }
        pid = found.pid
    }

    /// The data directory of each local cluster that this user can see: where it is now, or where
    /// it was deleted.
    package static func directories() -> [String] {
        HeldLock.all().filter { $0.isOfLocalCluster && $0.sees($0.folder) }.map(\.folder).sorted()
    }

    /// The packaged systemd unit that runs it, and would start it again.
    package var unit: String? {
        let groups: String = Files.kernelText("/proc/\(pid)/cgroup") ?? ""
        return ["martlet-server", "martlet-agent"].first { groups.contains("/\($0).service") }
    }

    /// Whether it takes `Supervisor.drainSignal`, which would kill one whose pods outlive it.
    package var drainsPods: Bool {
        let lines = (Files.kernelText("/proc/\(pid)/status") ?? "").split(separator: "\n")
        let mask = lines.first { $0.hasPrefix("SigCgt:") }?.suffix(16)
        let caught = mask.flatMap { UInt64($0, radix: 16) } ?? 0
        return (caught >> UInt64(Supervisor.drainSignal - 1)) & 1 == 1
    }
}
