import Basics
import Glibc
package import Host

/// This program in a session of its own, with its output in a file.
package struct BackgroundProcess {
    package let pid: Int32
    private let logPath: String
    private var shownBytes: Int = 0

    /// Starts it with an empty log. While this process lives, a signal to stop it goes to that one.
    package init(_ arguments: [String], variables: [String], logPath: String) throws(HostError) {
        try Files.save(logPath, [], mode: 0o600)
        let program: String = try executablePath()
        guard unsafe access(program, X_OK) == 0 else {
            throw Files.failure("cannot start", program)
        }
        // A caller that waits for the end of an inherited pipe would wait for the cluster.
        // Before Linux 5.9, the launch cannot close it.
        for descriptor in Files.kernelEntries("/proc/self/fd").compactMap({ Int32($0) })
        where descriptor > 2 {
            _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
        }
        var launch = ChildLaunch([program] + arguments)
        launch.variables = variables
        launch.hasOwnSession = true
        let child: Int32 = try launch.start(logPath: logPath)
        (pid, self.logPath) = (child, logPath)
        StopSignals.whenRaised { kill(child, SIGTERM) }
    }

    /// Shows the new whole lines, up to an offset in the log. Errors go to standard error.
    package mutating func showOutput(
        upTo offset: Int? = nil, with show: (String) -> Void
    ) throws(HostError) {
        let new = try Files.load(logPath).prefix(max(0, offset ?? .max)).dropFirst(shownBytes)
        for bytes in new.split(separator: 0x0a, omittingEmptySubsequences: false).dropLast() {
            let line = String(decoding: bytes, as: UTF8.self)
            if line.hasPrefix("error: ") { say(line, to: STDERR_FILENO) } else { show(line) }
            shownBytes += bytes.count + 1
        }
    }

    /// Returns when it has ended.
    package func stop() {
        kill(pid, SIGTERM)
        ChildExit.wait(for: pid)
    }
}
