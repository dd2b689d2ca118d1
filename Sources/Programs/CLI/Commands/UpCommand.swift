import ArgumentParser
import Configuration
import Glibc
import Host
import HostFiles
import Launcher
import Server
import Supervisor

/// `martlet up`: a whole cluster on this machine, supervised.
struct UpCommand: HostCommand {
    static let configuration = CommandConfiguration(
        commandName: "up", abstract: "Run a cluster on this machine until Ctrl-C.")

    static let name: HostCommandName = .up

    @OptionGroup var flags: DeclaredFlags<UpCommand, First>

    func run(_ host: HostConfiguration) throws {
        if let name = host.flags.value(of: "name") {
            try runAgain(host, as: NamedCluster(name))
        }
        let code = try Launcher(host.specification).run()
        if code != 0 { throw ExitCode(code) }
    }

    /// Puts the folder on the command line, where other processes look for it.
    private func runAgain(_ host: HostConfiguration, as cluster: NamedCluster) throws -> Never {
        let directory = cluster.directory
        guard RunningSupervisor(lockPath: directory.lockPath) == nil else {
            throw CommandError("\(cluster.name) is already running; run `martlet stop` first")
        }
        try Files.makeDirectories(try NamedCluster.folder())
        try Files.ensureDirectory(directory.path, mode: 0o700)
        var specification: HostSpecification = host.specification
        try cluster.choosePorts(for: &specification, besides: host.flags, isRunning: false)
        unsafe putenv(strdup(try specification.handOver()))
        try replaceProcess(with: [try executablePath(), "up", "--data-dir", directory.path])
    }
}
