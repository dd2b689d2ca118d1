import ArgumentParser
import Glibc
import Host
import HostFiles
import Isolation
import Maintenance
import Supervisor

/// `martlet reset`
struct ResetCommand: ReportingCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "reset",
        abstract: "Remove a stopped host's containers, mounts, links and packet rules.")

    @OptionGroup var place: ClusterFlags

    @Flag(help: "Also delete the data directory: store, keys, images and local volumes.")
    var deleteData: Bool = false

    @Flag(name: .shortAndLong, help: "On a terminal, do not ask before deleting the data.")
    var yes: Bool = false

    func perform() async throws {
        let directory: DataDirectory = place.directory
        if deleteData { try Self.refuseRemains(in: directory) }
        let asks: Bool = deleteData && !yes && isatty(STDIN_FILENO) == 1
        // The question lists backups that may lie in the volumes.
        if asks, geteuid() != 0 { try await SubordinateFiles.enter(for: directory) }
        try await HostReset(directory.load()).run(deletingData: deleteData, notify: printNotice) {
            if asks { try await onThread { try confirmDeletion(of: directory) } }
        }
    }

    /// Nothing proves that such a folder was a cluster's, so the user has to decide.
    private static func refuseRemains(in directory: DataDirectory) throws(HostError) {
        let remains = SubordinateFiles.remains(in: directory).map(shellQuoted)
        guard !remains.isEmpty else { return }
        throw HostError(
            "\(directory.path) holds no cluster; to delete the files and volumes that its pods"
                + " have left, run `rootlesskit rm -rf \(remains.joined(separator: " "))`")
    }
}
