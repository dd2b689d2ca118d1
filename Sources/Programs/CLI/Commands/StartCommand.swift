import ArgumentParser
import Host
import Settings
import Supervisor

/// `martlet start`
struct StartCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start a cluster on this machine in the background.",
        discussion: """
            Takes the flags of `martlet up`, and returns when the cluster is ready. A new cluster \
            gets --runtime containerd, which needs root. A restart has the flags of the last \
            start, except those that you give again. The output goes on in DATA-DIR/up.log.
            """)

    @Option(help: "Cluster data directory. By default .martlet.")
    var dataDir: String?

    @Option(
        help: ArgumentHelp(
            "Drop a remembered flag, named without dashes; repeatable.", valueName: "flag"))
    var forget: [String] = []

    @Argument(parsing: .allUnrecognized, help: ArgumentHelp("Flags of `up`.", valueName: "flags"))
    var flags: [String] = []

    func run() throws {
        do {
            try start()
        } catch let error as CommandError {
            reportError(error)
            throw ExitCode(error.exitCode)
        }
    }

    private func start() throws {
        let given: [String] = try ConfigFile.expand(["up"] + flags)
        let configured: Substring? = given.first { $0.hasPrefix("--data-dir=") }?
            .trimmingPrefix("--data-dir=")
        let directory = DataDirectory(dataDir ?? configured.map(String.init) ?? ".martlet")
        if let running = RunningSupervisor(lockPath: directory.lockPath) {
            let text: String = "the cluster in \(directory.path) is already running"
            guard flags.isEmpty, forget.isEmpty else {
                throw CommandError("\(text); for other flags, run `martlet stop` first")
            }
            return say("\(text) (process \(running.pid))")
        }
        let remembered = try RememberedFlags(directory)
        let known: Set<String> = RememberedFlags.names(in: remembered.flags)
        if let name = forget.first(where: { !known.contains($0) }) {
            throw CommandError("--forget: the cluster does not remember a flag --\(name)")
        }
        var arguments: [String] = ["up", "--data-dir", directory.path] + flags
        arguments += remembered.flags(except: RememberedFlags.names(in: given).union(forget))
        let up = try UpCommand.parse(Array(try ConfigFile.expand(arguments).dropFirst()))
        if !directory.hasLayout, up.runtime.runtime == nil, up.restore.restore == nil,
            !up.storeOnly, up.nodes != 0
        {
            arguments.append("--runtime=containerd")
        }
        try Files.ensureDirectory(directory.path, mode: 0o700)
        if let code = try BackgroundStart.run(arguments, logPath: directory.path + "/up.log") {
            throw ExitCode(code)
        }
    }
}
