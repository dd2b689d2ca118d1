import CMartlet
import Glibc

/// Starts a program that runs until it is stopped. `HostProgram` runs those that end by themselves.
///
/// The child has no standard input. It leads a process group, so Ctrl-C does not reach it.
package struct ChildLaunch {
    private let words: [String]
    /// The file to run; by default the first word.
    package var program: String
    /// Each as `NAME=VALUE`, after the inherited ones.
    package var variables: [String] = []
    package var inheritsEnvironment: Bool = true
    /// Becomes the child's descriptor 3.
    package var fourthDescriptor: Int32?
    /// Whether it leaves the terminal's session.
    package var hasOwnSession: Bool = false
    /// Whether the kernel kills it when the thread that started it ends.
    package var isTied: Bool = false
    /// Whether it gets umask 022, a high limit of open files and no ignored signals.
    package var hasDaemonDefaults: Bool = false

    /// There must be at least one word.
    package init(_ words: [String]) {
        self.words = words
        program = words[0]
    }

    /// For a service of the host, which takes over nothing from the user's shell.
    package init(daemon words: [String], isTied: Bool) {
        self.init(words)
        self.isTied = isTied
        inheritsEnvironment = false
        hasOwnSession = true
        hasDaemonDefaults = true
    }

    /// Returns the id of a child that writes both of its streams to `output`. If the program
    /// cannot be executed, the child exits with code 127.
    package func start(output: Int32) throws(FileError) -> Int32 {
        let launch = martlet_launch(
            output: output, fourth_descriptor: fourthDescriptor ?? -1,
            has_own_session: hasOwnSession, is_tied: isTied, has_daemon_defaults: hasDaemonDefaults)
        // As pointers, because a variable need not be UTF-8.
        var environment: [UnsafeMutablePointer<CChar>?] = unsafe []
        while inheritsEnvironment, let inherited = unsafe environ[environment.count] {
            unsafe environment.append(inherited)
        }
        let (pid, code): (Int32, Int32) = unsafe withCStrings(variables) { added in
            // With the closing null pointer.
            for index in 0...variables.count { unsafe environment.append(added[index]) }
            return unsafe withCStrings(words) {
                (unsafe martlet_spawn(program, $0, environment, launch), errno)
            }
        }
        guard pid > 0 else { throw FileError(operation: "start", path: program, code: code) }
        return pid
    }

    /// As `start(output:)`, but appends to a file, which it makes if necessary.
    package func start(logPath: String) throws(HostError) -> Int32 {
        let log = unsafe open(logPath, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard log >= 0 else { throw Files.failure("cannot open log", logPath) }
        defer { close(log) }
        do { return try start(output: log) } catch {
            throw Files.failure("cannot start", program, code: error.code)
        }
    }
}
