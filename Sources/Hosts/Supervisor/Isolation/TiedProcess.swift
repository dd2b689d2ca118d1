import Basics
import CMartlet
import Glibc
package import Host

/// A child that is killed when the thread that started it ends. Ctrl-C does not reach it.
package struct TiedProcess: Sendable {
    let pid: pid_t

    /// Both of its output streams are this process's standard output. Closes `fourthDescriptor`.
    package init(_ words: [String], variables: [String] = [], fourthDescriptor: Int32)
        throws(HostError)
    {
        defer { close(fourthDescriptor) }
        var launch = ChildLaunch(words)
        launch.program = try HostProgram.require(words[0])
        launch.fourthDescriptor = fourthDescriptor
        launch.variables = variables
        launch.isTied = true
        do { pid = try launch.start(output: STDOUT_FILENO) } catch {
            throw Files.failure("cannot start", words[0], code: error.code)
        }
    }

    var hasEnded: Bool { Files.kernelText("/proc/\(pid)/stat")?.contains(") Z ") != false }

    /// Waits until RootlessKit, which the child runs, has made its namespaces or has ended. At the
    /// deadline, kills the child's process group and throws. The caller must still `wait`.
    package func awaitNamespaces(seconds: UInt64 = 60, areMade: () throws -> Bool) throws {
        let end = MonotonicTime.now().advanced(milliseconds: seconds * 1_000)
        while !hasEnded, try !areMade() {
            guard MonotonicTime.now() < end else {
                for target in [pid, -pid] { kill(target, SIGKILL) }
                throw HostError(
                    "RootlessKit has not made the cluster's namespaces in \(seconds) seconds and"
                        + " was stopped; `rootlesskit --debug --net=slirp4netns true` shows why"
                )
            }
            usleep(50_000)
        }
    }

    /// From now on, the child gets the signals that stop a cluster. SIGUSR1 does so gracefully.
    /// If `isLost` holds at a signal, the child is killed ten seconds later.
    func forwardSignals(isLost: @escaping @Sendable () -> Bool) {
        let descriptor = martlet_signal_descriptor(false)
        var action = sigaction()
        unsafe sigaction(SIGTERM, nil, &action)
        unsafe sigaction(SIGUSR1, &action, nil)
        startThread("signals") {
            var number: UInt8 = 0
            while unsafe read(descriptor, &number, 1) == 1 {
                kill(pid, Int32(number))
                guard isLost() else { continue }
                sleep(10)
                kill(pid, SIGKILL)
            }
        }
    }

    /// Returns the exit code as a shell gives it.
    @discardableResult
    package func wait() -> Int32 {
        let exit = ChildExit.wait(for: pid)
        return exit.code ?? 128 + exit.signal
    }
}
