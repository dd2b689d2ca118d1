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
            root it is isolated. A restart has the flags of the last start, except those that \
            you give again. The output goes on in DATA-DIR/up.log.
            """)

    static let name: HostCommandName = .start

    @OptionGroup var flags: DeclaredFlags<StartCommand, First>

    @Argument(
        help: ArgumentHelp("The cluster's name, as with --name.", valueName: "name"),
        completion: ShellCompletion.clusters)
    var operand: String?

    var otherWords: [String] { operand.map { [$0] } ?? [] }

    func run(_ host: HostConfiguration) throws {
        do { try start(host) } catch let error as FileError { throw CommandError(wrapping: error) }
    }

    private func start(_ host: HostConfiguration) throws {
        let directory: DataDirectory = host.specification.directory
        guard let cluster = try host.flags.value(of: "name").map(NamedCluster.init(_:)) else {
            try launch(host, named: nil) { say($0) }
            if CallingUser.isBehindSudo, Files.exists(directory.kubeconfigPath) {
                say(
                    hinted("note: to use kubectl without sudo, run `martlet kubeconfig --merge`"),
                    to: 2)
            }
            return
        }
        // Held until the cluster listens, so that no other one chooses the same ports.
        let lock: DirectoryLock = try NamedCluster.lock()
        defer { lock.release() }
        let isNew: Bool = try !Files.isPresent(directory.path)
        let record: NamedCluster.Record = try cluster.readRecord()
        // The ready line's next step depends on the context, so that line and the rest wait for it.
        var held: [String] = []
        do {
            try launch(host, named: cluster) { line in
                if held.isEmpty, !line.hasPrefix("ready: ") { say(line) } else { held.append(line) }
            }
        } catch {
            for line in held { say(line) }
            if RunningSupervisor(lockPath: directory.lockPath) == nil { try? cluster.write(record) }
            if isNew, !directory.hasLayout { Files.remove(directory.path) }
            throw error
        }
        guard (try? directory.load().layout)?.isStoreOnly != true else {
            return held.forEach { say($0) }
        }
        Self.selectContext(of: cluster, printing: held)
    }

    /// Afterwards the process may run as the user who called sudo.
    private static func selectContext(of cluster: NamedCluster, printing held: [String]) {
        let directory: DataDirectory = cluster.directory
        do {
            let report: String = try cluster.addContext()
            // KUBECONFIG may name another cluster's own file, which gets no context.
            let isReached: Bool =
                Kubeconfig.variable("KUBECONFIG") == nil
                || Kubeconfig.current?.dataDirectory?.isSame(as: directory) == true
            for line in held { say(isReached ? Launcher.withPlainKubectl(line) : line) }
            say(report)
        } catch {
            for line in held { say(line) }
            let file: String = shellQuoted(directory.kubeconfigPath)
            say("warning: the cluster runs, but got no context: \(error)", to: 2)
            say("note: kubectl reaches it with --kubeconfig \(file)", to: 2)
        }
    }

    private func launch(_ host: HostConfiguration, named: NamedCluster?, show: (String) -> Void)
        throws
    {
        var specification: HostSpecification = host.specification
        let directory: DataDirectory = specification.directory
        let isRunning: Bool = RunningSupervisor(lockPath: directory.lockPath) != nil
        if !isRunning { try Files.ensureDirectory(directory.path, mode: 0o700) }
        let ports: [GivenFlag] =
            try named?.choosePorts(for: &specification, besides: host.flags, isRunning: isRunning)
            ?? []
        if !isRunning { try named?.avoidOthersRanges() }
        switch try Launcher(specification).start(show: show) {
        case .failed(let code): throw ExitCode(code)
        case .started where !ports.isEmpty:
            show("ports: " + ports.map(\.description).joined(separator: " "))
        case .started, .converged: break
        }
    }
}
