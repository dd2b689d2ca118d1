import ArgumentParser
import Documents
import HostFiles
import Inspection
import Restoring
import Sandbox
import Server
import Supervisor

struct ForkCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "fork", abstract: "Copy a cluster into a new one whose nodes are simulated.",
        discussion: """
            The copy has new keys, and no webhooks or aggregated APIs. Start it with \
            `martlet up --data-dir DIR`.
            """)

    @Option(
        help: ArgumentHelp("Where the copy goes; absent or empty.", valueName: "dir"),
        completion: .directory)
    var dataDir: String

    @Option(help: ArgumentHelp("A revision, a duration such as 10m, or a time.", valueName: "when"))
    var at: String?

    @Option(
        help: ArgumentHelp("Copy a backup instead of the live cluster.", valueName: "backup"),
        completion: .file())
    var from: String?

    @Option(
        help: ArgumentHelp("The age identity for an encrypted backup.", valueName: "file"),
        completion: .file())
    var backupIdentity: String?

    @OptionGroup var password: RepositoryPasswordFlag

    @Option(help: "The name of the cluster to copy.", completion: ShellCompletion.clusters)
    var name: String?

    @OptionGroup var client: KubectlFlags

    /// `--data-dir` is the copy's, so it does not choose the source.
    private var connection: APIConnectionOptions {
        APIConnectionOptions(place: ClusterFlags(name: name, dataDir: nil), client: client)
    }

    func validate() throws {
        try connection.validate()
        if at != nil, from != nil { throw ValidationError("--at does not go with --from") }
        if backupIdentity != nil, from == nil {
            throw ValidationError("--backup-identity needs --from")
        }
        if password.backupPasswordFile != nil, from == nil {
            throw ValidationError("--backup-password-file needs --from")
        }
        let live: KeyValuePairs<String, String?> = [
            "name": name, "kubeconfig": client.kubeconfig,
            "context": client.context, "token": client.token, "as": client.asUser,
            "as-group": client.asGroup.first,
        ]
        if from != nil, let flag: String = live.first(where: { $0.value != nil })?.key {
            throw ValidationError("--\(flag) does not go with --from")
        }
        if connection.namespace != nil { throw ValidationError("a fork has all namespaces") }
    }

    func perform() async throws {
        var fork = try ClusterFork(
            into: OutputPath.folder(dataDir), nodeAnnotation: LiveNodes.annotation)
        let live: [ClusterFork.Stored] = from == nil ? try await export() : []
        let lines: [String] = try fork.run { scratch in
            guard let from else { return live }
            let request = password.request(
                for: try InputPath.readable(from), identity: backupIdentity)
            return try ClusterFork.objects(in: request, scratch: scratch)
        }
        lines.forEach { say($0) }
        CommandWriter.point(at: DataDirectory(dataDir))
        let command = CommandWriter.current.martlet("up", in: dataDir)
        say("next: \(command) --store-port 3379 --api-port 7443")
        try requireAllRead(fork.unreadableCount)
    }

    private func export() async throws -> [ClusterFork.Stored] {
        let api = try await APIConnection(connection)
        let answer: JSON = try await api.call(
            "GET", "/martlet/v1/export", at.map { ["at": try MomentArgument.zoned($0)] } ?? [:])
        return try (answer["items"]?.elements ?? []).map { item in
            (
                try Base64.decode(item["key"]?.stringValue ?? "").get(),
                try Base64.decode(item["value"]?.stringValue ?? "").get()
            )
        }
    }
}
