import ArgumentParser
import Basics
import Glibc
import Host
import Server
import Settings
import Supervisor

/// `martlet stop`
struct StopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop", abstract: "Stop the cluster, as Ctrl-C does, and wait for that.",
        discussion: "Its state is kept. On a joined host only Martlet's processes stop, not pods.")

    private static let patienceMilliseconds: UInt64 = 120_000

    @OptionGroup var cluster: ClusterNameFlag

    @OptionGroup var place: AnyDirectoryFlags

    func run() async throws {
        try await reportingErrors {
            let directory: DataDirectory =
                try cluster.directory(dataDir: place.dataDir) ?? place.directory
            guard let running = RunningSupervisor(lockPath: directory.lockPath) else {
                _ = try directory.readLayout()
                await ServiceRestart(directory).endAbandoned()
                return say("the cluster in \(directory.path) is not running")
            }
            try await Self.stop(running, in: directory)
        }
    }

    /// Returns when the process has ended.
    static func stop(_ running: RunningSupervisor, in directory: DataDirectory) async throws {
        if let unit = running.unit {
            throw CommandError("systemd would start it again; run `systemctl stop \(unit)`")
        }
        guard kill(running.pid, SIGTERM) == 0 else {
            throw Files.failure("cannot stop", "process \(running.pid)")
        }
        let end = MonotonicTime.now().advanced(milliseconds: Self.patienceMilliseconds)
        while RunningSupervisor(lockPath: directory.lockPath)?.pid == running.pid {
            guard MonotonicTime.now() < end else {
                throw CommandError("process \(running.pid) has not ended after two minutes")
            }
            try await Task.sleep(for: .milliseconds(100))
        }
        say("stopped the cluster in \(directory.path)")
    }
}
