import ArgumentParser
import Credentials
import Host
import HostFiles
import RemoteStore

/// `--name` and `--data-dir`, for every command that acts on an existing cluster.
struct ClusterFlags: ParsableArguments, ChoosesCluster {
    @Option(
        help: "The cluster's name. By default the current context's cluster, or else this host's.",
        completion: ShellCompletion.clusters)
    var name: String?

    @Option(help: "The cluster's data directory, instead of its name.", completion: .directory)
    var dataDir: String?

    init() {}

    init(name: String?, dataDir: String?) { (self.name, self.dataDir) = (name, dataDir) }

    var chosenCluster: ClusterFlags? { self }
    var areGiven: Bool { name != nil || dataDir != nil }

    func validate() throws {
        // An unset variable must not name the working directory.
        if dataDir == "" { throw ValidationError("--data-dir is empty") }
        if name != nil, dataDir != nil {
            throw ValidationError("--name does not go with --data-dir")
        }
    }

    /// Throws for a name that no cluster has.
    func find() throws(HostError) -> FoundCluster {
        if let name { _ = try NamedCluster(existing: name) }
        return found
    }

    /// For a running command, whose name `requireCluster()` has checked.
    var directory: DataDirectory { found.directory }

    private var found: FoundCluster {
        let named: DataDirectory? = name.flatMap { try? NamedCluster($0).directory }
        let given: DataDirectory? = named ?? dataDir.map { DataDirectory($0) }
        return given.map { FoundCluster(given: $0, context: nil) } ?? .implied
    }

    func connect() async throws -> StoreConnection {
        try await StoreConnection(
            StoreConnectionOptions.parse(["--data-dir=\(directory.path)"]),
            owner: try OwnerCertificate.tls(directory.load()))
    }

    /// The text of an error, with the members' own reasons if they refused the call.
    func reason(for error: any Error) async -> String {
        ((try? await connect().explained(error)) ?? HostError(wrapping: error)).message
    }

    /// For reports, which must not wait long for a store that is down.
    func impatientStore() async throws -> RemoteStore {
        RemoteStore(
            channel: try await connect().channel, timeoutMilliseconds: 5_000,
            patienceMilliseconds: 2_000)
    }
}

/// The operand `NAME`, which stands for `--name NAME`.
struct ClusterOperand: ParsableArguments {
    @Argument(
        help: ArgumentHelp("The cluster's name, as with --name.", valueName: "name"),
        completion: ShellCompletion.clusters)
    var cluster: String?

    func check(against flags: ClusterFlags) throws {
        if cluster != nil, flags.areGiven {
            throw ValidationError("a cluster's name does not go with --name or --data-dir")
        }
    }

    func or(_ flags: ClusterFlags) -> ClusterFlags {
        cluster == nil ? flags : ClusterFlags(name: cluster, dataDir: nil)
    }
}
