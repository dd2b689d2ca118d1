import Basics
import Glibc
import Logging
import Stalls

extension ChildProcess {
    /// The verdict on this child, and its own verdicts on what it watches.
    var stalls: [String] {
        let effect: String =
            role == .network ? "; NetworkPolicies and Services may be out of date" : ""
        return (watchdog.stall.map { [$0 + effect] } ?? [])
            + reportedStalls.map { "\(name): \($0)" }
    }

    /// Carries out the watchdog's decision. It blocks while the disk of the logs hangs.
    func perform(_ action: ChildWatchdog.Action, notify: Notify) {
        switch action {
        case .record(let lines):
            notify(.warning("\(lines[0]); its log: \(logPath)"))
            let log: Int32 = unsafe open(logPath, O_WRONLY | O_APPEND | O_CLOEXEC)
            guard log >= 0 else { return }
            defer { close(log) }
            for line in lines { ProcessLog.write(.warning, line, to: log) }
        case .replace:
            // SIGKILL leaves pods and packet rules in place. The network process's helpers end with
            // it, because an `nft` that woke up later would write outdated rules.
            if role == .network, let pid { kill(-pid, SIGKILL) }
            send(SIGKILL)
        }
    }
}
