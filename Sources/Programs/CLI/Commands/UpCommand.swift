import ArgumentParser
import Configuration
import Host
import HostFiles
import Launcher
import Server
import Supervisor

/// `martlet up`
struct UpCommand: HostCommand {
    static let configuration = CommandConfiguration(
        commandName: "up", abstract: "Run a cluster on this machine until Ctrl-C.",
        discussion: "This is `martlet start` in the foreground, with the same flags and defaults.")

    static let name: HostCommandName = .up

    @OptionGroup var flags: DeclaredFlags<UpCommand, First>

    @Argument(
        help: ArgumentHelp("The cluster's name, as with --name.", valueName: "name"),
        completion: ShellCompletion.clusters)
    var operand: String?

    var otherWords: [String] { operand.map { [$0] } ?? [] }

    func run(_ host: HostConfiguration) async throws {
        try await reportingErrors {
            if let name: String = host.flags.value(of: "name"),
                RunningSupervisor(lockPath: host.specification.directory.lockPath) != nil
            {
                throw HostError("\(name) is already running", remedy: .stopFirst)
            }
            let start = try LocalStart(host)
            do {
                try await Launcher(start.specification) { event in
                    guard case .ready = event else { return start.printer.show(event) }
                    do throws(HostError) {
                        try start.finish(isStarted: true, addContext: Self.addContext)
                    } catch {
                        printNotice(.warning(error.message))
                    }
                }.run()
            } catch {
                start.fail()
                throw error
            }
        }
    }

    /// Under sudo that gives up root for good, which this process still needs.
    private static func addContext(of cluster: NamedCluster) throws -> String {
        guard CallingUser.isBehindSudo else { return try cluster.addContext() }
        let line: String = try HostProgram.output(
            try executablePath(), ["kubeconfig", "--merge", "--name", cluster.name])
        return line.filter { !$0.isNewline }
    }
}
