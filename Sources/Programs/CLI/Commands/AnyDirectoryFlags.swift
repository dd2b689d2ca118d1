import ArgumentParser
import Host
import Joining
import RemoteStore
import Settings

/// The data directory of a command that serves both `martlet up` and joined hosts.
struct AnyDirectoryFlags: ParsableArguments {
    @Option(help: "Data directory. By default .martlet if it exists, else /var/lib/martlet.")
    var dataDir: String?

    var directory: DataDirectory {
        let isHost: Bool = !Files.exists(".martlet") && Files.exists(DataDirectory.hostDefault)
        return DataDirectory(dataDir ?? (isHost ? DataDirectory.hostDefault : ".martlet"))
    }

    func connect() async throws -> StoreConnection {
        try await StoreConnection(
            StoreConnectionOptions.parse(["--data-dir=\(directory.path)"]),
            owner: try OwnerCertificate.tls(directory))
    }

    /// The text of an error, with the members' own reasons if they refused the call.
    func reason(for error: any Error) async -> String {
        ((try? await connect().explained(error)) ?? CommandError(wrapping: error)).message
    }

    /// For reports, which must not wait long for a store that is down.
    func impatientStore() async throws -> RemoteStore {
        RemoteStore(
            channel: try await connect().channel, timeoutMilliseconds: 5_000,
            patienceMilliseconds: 2_000)
    }
}
