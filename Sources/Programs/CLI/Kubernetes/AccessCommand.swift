import ArgumentParser
import Basics
import ClusterSettings
import Documents
import Glibc
import Host
import Inspection
import Supervisor
import Tokens

/// `martlet access`
struct AccessCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "access", abstract: "Give people and CI jobs kubeconfigs of their own.",
        subcommands: [Grant.self, List.self, Revoke.self])

    /// The flags that choose a cluster. `-n` is not among them, because a grant repeats it.
    struct ContextFlags: ParsableArguments, ChoosesCluster {
        @OptionGroup var place: ClusterFlags

        @Option(help: KubectlFlags.kubeconfigHelp, completion: .file())
        var kubeconfig: String?

        @Option(help: "Context of the kubeconfig.")
        var context: String?

        var chosenCluster: ClusterFlags? { nil }

        func validate() throws { try options().validate() }

        func options() throws -> APIConnectionOptions {
            var client: KubectlFlags = try .parse([])
            (client.kubeconfig, client.context) = (kubeconfig, context)
            return APIConnectionOptions(place: place, client: client)
        }
    }

    struct Grant: ReportingCommand {
        static let configuration = CommandConfiguration(
            commandName: "grant",
            abstract: "Print a kubeconfig with a role and an expiry. It cannot be shown again.",
            discussion: "It names the same server as your own context.")

        @Argument(
            help: ArgumentHelp("The user's name, as `martlet changes` shows it.", valueName: "name")
        )
        var user: String

        @Option(help: "A ClusterRole such as view, edit or admin, or a Role of each namespace.")
        var role: String

        @Option(
            name: [.customShort("n", allowingJoined: true), .long],
            help: "Where the role applies; repeatable. Without it, in the whole cluster.",
            completion: ShellCompletion.namespaces)
        var namespace: [String] = []

        @Option(help: ArgumentHelp("Lifetime, such as 10m, 8h or 90d.", valueName: "duration"))
        var expires: String = "30d"

        @OptionGroup var connection: ContextFlags

        private var seconds: Int64 { Int64(clamping: Setting.seconds(expires) ?? 0) }

        func validate() throws {
            if let fault: String = AccessGrant.fault(inUser: user) { throw ValidationError(fault) }
            guard AccessGrant.lifetimeSeconds.contains(seconds) else {
                throw ValidationError(
                    "--expires is a time from 1s to 3650d, such as 8h, not \(expires)")
            }
        }

        func perform() async throws {
            let api = try await APIConnection(connection.options())
            let config = try GrantedKubeconfig(
                server: api.server, cluster: api.cluster,
                published: PublishedAPI.fromEnvironment())
            try OutputPath.makePrivate()
            let request: JSON = [
                "name": .string(user), "role": .string(role), "seconds": .integer(seconds),
                "namespaces": .array(namespace.map(JSON.string)),
            ]
            let result: JSON = try await api.call(
                "POST", AccessGrant.path, body: request.bytes())
            guard let token: String = result["token"]?.stringValue else {
                throw HostError("\(api.server) has sent no token")
            }
            try write(config.document(user: user, token: token, namespace: namespace.first))
            let place: String =
                namespace.isEmpty ? "the whole cluster" : namespace.joined(separator: ", ")
            let end: String = ChangeText.text(result["expires"])
            var lines: [String] = ["\(user) has the role \(role) in \(place) until \(end)"]
            lines += ChangeText.notes(result) + config.warnings.map { "warning: " + $0 }
            for line in lines { say(line, to: STDERR_FILENO) }
        }

        private func write(_ kubeconfig: JSON) throws {
            let bytes: Bytes = YAML.bytes(kubeconfig)
            guard unsafe Glibc.write(STDOUT_FILENO, bytes, bytes.count) == bytes.count else {
                throw HostError("the grant was made, but its kubeconfig could not be written")
            }
        }
    }

    struct List: ReportingCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "List the grants, without their tokens.")

        @OptionGroup var output: OutputFlag

        @OptionGroup var connection: ContextFlags

        func perform() async throws {
            let api = try await APIConnection(connection.options())
            let result: JSON = try await api.call("GET", AccessGrant.path)
            let head: [String] = [
                "NAME", "ROLE", "NAMESPACES", "EXPIRES", "STATE", "GRANTED BY",
            ]
            let rows: [[String]] = (result["items"]?.elements ?? []).map(Self.row)
            output.print(result) { [table([head] + rows)] }
        }

        private static func row(_ grant: JSON) -> [String] {
            func cells(_ keys: String...) -> [String] { keys.map { ChangeText.text(grant[$0]) } }
            let names: [String] = (grant["namespaces"]?.elements ?? []).map { ChangeText.text($0) }
            let listed: String = names.isEmpty ? "<none>" : names.joined(separator: ",")
            let place: String = grant["clusterWide"] == true ? "<all>" : listed
            return cells("name", "role") + [place] + cells("expires", "state", "grantedBy")
        }
    }

    struct Revoke: ReportingCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke",
            abstract: "End all kubeconfigs of a name, and whatever is open with them.",
            discussion: "This cannot be undone.")

        @Argument(help: ArgumentHelp("The user's name.", valueName: "name"))
        var user: String

        @OptionGroup var connection: ContextFlags

        func perform() async throws {
            let api = try await APIConnection(connection.options())
            let result: JSON = try await api.call("DELETE", AccessGrant.path, ["name": user])
            let count = Int(clamping: result["revoked"]?.intValue ?? 0)
            say("revoked \(counted(count, "grant")) of \(user)")
        }
    }
}
