import ArgumentParser
import Maintenance
import Server
import Settings

/// `martlet reset`
struct ResetCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "reset",
        abstract: "Remove a stopped host's containers, mounts, links and packet rules.")

    @Option(help: "Data directory.")
    var dataDir: String = DataDirectory.hostDefault

    @Flag(help: "Also delete the data directory: store, keys, images and local volumes.")
    var deleteData: Bool = false

    func run() async throws {
        try await reportingErrors {
            try await HostReset(DataDirectory(dataDir)).run(deletingData: deleteData)
        }
    }
}
