public import ArgumentParser
import Basics
import ClusterSettings
import Credentials
import Glibc
import HostFiles
import Inspection

extension ClusterFlags {
    func administration() throws -> HostAdministration { try HostAdministration(directory.load()) }
}

/// `martlet token`
struct TokenCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "token", abstract: "Manage the tokens with which hosts join.",
        subcommands: [Create.self, List.self, Delete.self])

    struct Create: ReportingCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "create", abstract: "Print a new token. It cannot be shown again.")

        @OptionGroup var place: ClusterFlags

        @Option(help: "What may join. A server token gives full control of the cluster.")
        var role: HostRole = .agent

        @Option(help: "Lifetime, such as 10m, 24h or 30d.")
        var ttl: String = "24h"

        @Option(help: "A note for `martlet token list`.")
        var description: String = ""

        private var seconds: Int64 { Int64(clamping: Setting.seconds(ttl) ?? 0) }

        func validate() throws {
            guard (1...3_650 * 86_400).contains(seconds) else {
                throw ValidationError("--ttl is a time from 1s to 3650d, such as 24h, not \(ttl)")
            }
        }

        func perform() async throws {
            let cluster: HostAdministration = try place.administration()
            try OutputPath.makePrivate()
            let token: JoinToken = try await cluster.createToken(
                role: role, seconds: seconds, description: description)
            print(token)
            guard isatty(STDOUT_FILENO) == 1 else { return }
            print("\nOn the new host:")
            let sudo = CallingUser.isBehindSudo ? "sudo " : ""
            print("  \(sudo)martlet \(role) --server \(cluster.entrance) --token \(token)")
        }
    }

    struct List: ReportingCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "list", abstract: "List the tokens, without their secrets.")

        @OptionGroup var place: ClusterFlags

        func perform() async throws {
            var rows: [[String]] = [["ID", "ROLE", "EXPIRES", "DESCRIPTION"]]
            for token in try await place.administration().tokens() {
                let end = WallTime(seconds: token.expires)
                let expiry: String = end <= .now() ? "expired" : end.rfc3339
                let note: String = token.description.filter { !$0.isNewline }
                rows.append([token.id, token.role.rawValue, expiry, note])
            }
            print(table(rows))
        }
    }

    struct Delete: ReportingCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a token. Hosts that joined with it stay.")

        @OptionGroup var place: ClusterFlags

        @Argument(help: "The token or its id.")
        var token: String

        func perform() async throws {
            let id: String = GivenToken(token)?.id ?? token
            try await place.administration().deleteToken(id)
            print("token \(id) deleted")
        }
    }
}

extension HostRole: ExpressibleByArgument {}
