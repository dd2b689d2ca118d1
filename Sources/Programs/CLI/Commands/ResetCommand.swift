import ArgumentParser
import Glibc
import Host
import HostFiles
import Isolation
import Maintenance
import Supervisor

/// `martlet reset`
struct ResetCommand: ReportingCommand, ClusterFlags {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "reset",
        abstract: "Remove a stopped host's containers, mounts, links and packet rules.")

    @OptionGroup var cluster: ClusterNameFlag

    @Option(help: "Data directory. Required if .martlet holds a cluster.", completion: .directory)
    var dataDir: Defaulted = Defaulted(DataDirectory.hostDefault)

    @Flag(help: "Also delete the data directory: store, keys, images and local volumes.")
    var deleteData: Bool = false

    @Flag(name: .shortAndLong, help: "On a terminal, do not ask before deleting the data.")
    var yes: Bool = false

    /// Nil where `.martlet` makes the default unclear, which `run` says.
    var clusterRequest: ClusterRequest? {
        let isClear = (cluster.name ?? dataDir.given) != nil || !Files.exists(".martlet")
        return isClear ? cluster.request(dataDir) : nil
    }

    func validate() throws {
        // An unset variable must not name the current directory.
        if dataDir.value.isEmpty { throw ValidationError("--data-dir is empty") }
    }

    func perform() async throws {
        let directory: DataDirectory =
            try clusterRequest?.directory
            ?? HostReset.directory(
                host: DataDirectory(dataDir.value), local: DataDirectory(".martlet")
            )
        if deleteData { try Self.refuseRemains(in: directory) }
        let asks: Bool = deleteData && !yes && isatty(STDIN_FILENO) == 1
        // The question lists backups that may lie in the volumes.
        if asks, geteuid() != 0 { try await SubordinateFiles.enter(for: directory) }
        try await HostReset(directory.load()).run(deletingData: deleteData) {
            if asks { try await onThread { try confirmDeletion(of: directory) } }
        }
    }

    /// Nothing proves that such a folder was a cluster's, so the user has to decide.
    private static func refuseRemains(in directory: DataDirectory) throws(CommandError) {
        let remains = SubordinateFiles.remains(in: directory).map(Hints.quoted)
        guard !remains.isEmpty else { return }
        throw CommandError(
            "\(directory.path) holds no cluster; to delete the files and volumes that its pods"
                + " have left, run `rootlesskit rm -rf \(remains.joined(separator: " "))`")
    }
}
