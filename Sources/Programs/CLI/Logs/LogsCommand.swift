import ArgumentParser
import Basics
import Glibc
import Host
import HostFiles
import Supervisor

/// `martlet logs`
struct LogsCommand: ReportingCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "logs", abstract: "Print the logs of Martlet's own processes.",
        discussion: """
            Without a component, it prints the last lines of each process. The cluster need not be \
            running. For the log of a pod, use `kubectl logs`.
            """)

    private static let linesOfEach: Int = 5
    private static let pauseMilliseconds: Int32 = 200

    @Argument(help: "A process, such as replica-1, node-1, network or supervisor.")
    var component: String?

    @Flag(name: .shortAndLong, help: "Keep printing new lines.")
    var follow: Bool = false

    @OptionGroup var place: ClusterFlags

    func perform() async throws {
        let directory: DataDirectory = place.directory
        let all: [ComponentLog] = try Self.logs(in: directory)
        let logs: [ComponentLog] = try ComponentLog.select(component, among: all)
        try await onThread { [isWhole = component != nil, follow] in
            try Self.show(logs, in: directory, isWhole: isWhole, follows: follow)
        }
    }

    /// The logs are needed most when the cluster's other files are damaged.
    private static func logs(in directory: DataDirectory) throws -> [ComponentLog] {
        func exists(_ path: String) -> Bool { Files.exists("\(directory.path)/\(path)") }
        do {
            return try ComponentLog.all(of: directory.load(), hasSupervisorLog: exists("up.log"))
        } catch {
            let folders: [String] = (try? Files.directories(in: directory.path)) ?? []
            let found: [ComponentLog] = ComponentLog.found(in: folders, exists: exists)
            guard !found.isEmpty else { throw error }
            say("warning: \(error)", to: STDERR_FILENO)
            return found
        }
    }

    /// Blocking. When it follows, it returns once the cluster is deleted or nobody reads.
    private static func show(
        _ logs: [ComponentLog], in directory: DataDirectory, isWhole: Bool, follows: Bool
    ) throws {
        let width: Int = logs.map(\.name.count).max() ?? 0
        let readers: [(label: String, reader: LogReader)] = logs.map { log in
            let padding = String(repeating: " ", count: width - log.name.count)
            return (
                isWhole ? "" : "\(log.name)\(padding) | ",
                LogReader(path: "\(directory.path)/\(log.path)")
            )
        }
        for (label, reader) in readers {
            if isWhole, Files.exists(reader.path + ".1") {
                say("note: older lines are in \(reader.path).1", to: STDERR_FILENO)
            }
            let lines: [String] = try reader.newLines(withUnfinished: !follows)
            if isWhole, lines.isEmpty {
                say("note: \(reader.path) has no lines", to: STDERR_FILENO)
            }
            show(isWhole ? lines : Array(lines.suffix(linesOfEach)), after: label)
        }
        // Without events to wait for, `poll` reports only that the output's reader has gone.
        var output = pollfd(fd: STDOUT_FILENO, events: 0, revents: 0)
        while follows, unsafe poll(&output, 1, pauseMilliseconds) <= 0 {
            for (label, reader) in readers { show(try reader.newLines(), after: label) }
            guard directory.hasLayout else {
                return say("note: the cluster has been deleted", to: STDERR_FILENO)
            }
        }
    }

    /// A log can quote what a client sent, so a terminal gets no control characters.
    private static func show(_ lines: [String], after label: String) {
        let isTerminal: Bool = isatty(STDOUT_FILENO) == 1
        for line in lines { say(label + (isTerminal ? ChangeText.printable(line) : line)) }
    }
}
