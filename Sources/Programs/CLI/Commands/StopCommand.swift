import ArgumentParser
import Basics
import Glibc
import Host
import HostFiles
import Launcher
import Server
import Supervisor

/// `martlet stop`
struct StopCommand: ReportingCommand, ChoosesCluster {
    static let configuration = CommandConfiguration(
        commandName: "stop", abstract: "Stop the cluster, and wait for that.",
        discussion: """
            Pods get their preStop hooks and grace periods, and the cluster's state is kept. On a \
            joined host only Martlet's processes stop, not pods.
            """)

    private static let patienceMilliseconds: UInt64 = 120_000

    @OptionGroup var operand: ClusterOperand
    @OptionGroup var flags: ClusterFlags

    @Flag(help: "Give pods at most two seconds, as Ctrl-C does. Also hurries a stop under way.")
    var now: Bool = false

    var chosenCluster: ClusterFlags? { operand.or(flags) }

    func validate() throws { try operand.check(against: flags) }

    func perform() async throws {
        let directory: DataDirectory = operand.or(flags).directory
        guard let running = RunningSupervisor(lockPath: directory.lockPath) else {
            if !directory.hasOnlyFailedToStart { _ = try directory.load().layout }
            await ServiceRestart(directory).endAbandoned()
            try await AbandonedPods(directory).endIfStopped(notify: printNotice)
            return say("the cluster in \(directory.path) is not running")
        }
        try await Self.stop(running, in: directory, hurries: now)
        try await AbandonedPods(directory).endIfStopped(notify: printNotice)
    }

    /// Returns when the process has ended.
    static func stop(_ running: RunningSupervisor, in directory: DataDirectory, hurries: Bool)
        async throws
    {
        if let unit = running.unit {
            throw HostError("systemd would start it again; run `systemctl stop \(unit)`")
        }
        // Without its folder, a node waits in vain for its pods to end.
        let drains = !hurries && running.drainsPods && directory.hasLayout
        guard kill(running.pid, drains ? Supervisor.drainSignal : SIGTERM) == 0 else {
            throw Files.failure("cannot stop", "process \(running.pid)")
        }
        let began = MonotonicTime.now()
        let patience = patienceMilliseconds + (drains ? Supervisor.drainMilliseconds : 0)
        var explainsWait = drains && isatty(STDERR_FILENO) == 1
        while RunningSupervisor(lockPath: directory.lockPath)?.pid == running.pid {
            let waited = MonotonicTime.now().milliseconds(since: began)
            guard waited < patience else {
                throw HostError(
                    "process \(running.pid) has not ended after \(patience / 60_000) minutes")
            }
            if waited > 3_000, exchange(&explainsWait, with: false) {
                let command = CommandWriter.current.martlet("stop --now")
                say("waiting for the pods to end; to hurry, run `\(command)`", to: STDERR_FILENO)
            }
            try await Task.sleep(for: .milliseconds(100))
        }
        say("stopped the cluster in \(directory.path)")
    }
}
