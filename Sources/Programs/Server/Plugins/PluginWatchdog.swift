import Basics
import Glibc
import Host
import Logging
import Stalls
import Supervisor

/// Replaces a server's plugin process when it stalls. A reconciler that never returns would
/// otherwise keep its leader-election lease, because another thread renews that.
final class PluginWatchdog: Sendable {
    private let watchdog: Locked<ChildWatchdog> = Locked(ChildWatchdog("the plugin process"))

    /// Watches one child until the task is cancelled.
    func watch(_ pid: Int32, link: Int32, log: Logger) async {
        var reader = LinkReader()
        while await Pulse.deadlines.nextBeat(ofMilliseconds: ChildWatchdog.intervalMilliseconds) {
            let reports: [SupervisorLink.Report] = reader.read(link) ?? []
            let action: ChildWatchdog.Action? = watchdog.withLock { watchdog in
                for case .progress(let report) in reports { watchdog.hear(report) }
                defer { ProgressReport.setStall(watchdog.stall, of: "plugins") }
                return watchdog.look(at: pid, now: .now())
            }
            switch action {
            case .record(let lines)?: for line in lines { log.warning(line) }
            case .replace?:
                kill(pid, SIGKILL)
                log.warning("the plugin process was stalled, and is replaced")
            case nil: break
            }
        }
        watchdog.withLock { $0.childEnded() }
        ProgressReport.setStall(nil, of: "plugins")
    }
}
