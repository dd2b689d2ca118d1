import ArgumentParser
import Joining

/// `martlet node`
struct NodeCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "node", abstract: "Manage the hosts that have joined.",
        subcommands: [Remove.self])

    struct Remove: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Remove a server or an agent from the cluster.",
            discussion: """
                Removes its store replica and its Node, revokes its node certificates, and frees \
                its name and pod range. Drain it first, and run `martlet reset` on it afterwards. \
                With --rejoin it can come back with its volumes.
                """)

        @OptionGroup var directory: ServerDirectoryFlags

        @Argument(help: "Name of the node.")
        var name: String

        func run() async throws {
            try await reportingErrors {
                try await directory.open().removeHost(name)
                print("node \(name) removed")
            }
        }
    }
}
