import ArgumentParser
import Configuration
import Host
import HostFiles
import Launcher
import Server
import Supervisor

/// `martlet start`
struct StartCommand: HostCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start a cluster on this machine in the background.",
        discussion: """
            Returns when the cluster is ready. A new cluster gets --runtime containerd; without \
            root it is isolated. A setting stays until you change it or name it in --forget. The \
            output goes on in DATA-DIR/up.log.
            """)

    static let name: HostCommandName = .start

    @OptionGroup var flags: DeclaredFlags<StartCommand, First>

    @Argument(
        help: ArgumentHelp("The cluster's name, as with --name.", valueName: "name"),
        completion: ShellCompletion.clusters)
    var operand: String?

    var otherWords: [String] { operand.map { [$0] } ?? [] }

    func run(_ host: HostConfiguration) async throws {
        try await reportingErrors {
            let start = try LocalStart(host)
            let outcome: Launcher.Outcome
            do {
                let directory: DataDirectory = start.specification.directory
                if RunningSupervisor(lockPath: directory.lockPath) == nil {
                    try Files.ensureDirectory(directory.path, mode: 0o700)
                }
                outcome = try Launcher(start.specification, report: start.printer.show)
                    .start(remark: printNotice)
            } catch {
                start.fail()
                throw error
            }
            switch outcome {
            case .started(let unfinished):
                let finished = Result { try start.finish(isStarted: true) { try $0.addContext() } }
                if let unfinished { throw unfinished }
                try finished.get()
            case .converged(let pid):
                let path: String = start.specification.directory.path
                say("the cluster in \(path) is already running (process \(pid))")
                try start.finish(isStarted: false) { try $0.addContext() }
            }
        }
    }
}
