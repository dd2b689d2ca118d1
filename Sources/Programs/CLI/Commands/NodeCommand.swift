import ArgumentParser
import Credentials
import Destinations
import HostFiles

/// `martlet node`
struct NodeCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "node", abstract: "Manage the hosts that have joined.",
        subcommands: [Remove.self])

    struct Remove: ReportingCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "remove", abstract: "Remove a server or an agent from the cluster.",
            discussion: """
                Removes its store replica and its Node, revokes its node certificates, and frees \
                its name and pod range. Drain it first, and run `martlet reset` on it afterwards. \
                With --rejoin it can come back with its volumes. Names the claims whose data \
                stays on it; `martlet volume move` takes them to another node beforehand.
                """)

        @OptionGroup var place: ClusterFlags

        @Argument(help: "Name of the node.")
        var name: String

        func perform() async throws {
            let administration: HostAdministration = try place.administration()
            // A server that removes itself cannot ask afterwards.
            let warnings: [String] = await strandedClaims()
            try await administration.removeHost(name)
            print("node \(name) removed")
            for line in warnings { print("warning: " + hinted(ChangeText.printable(line))) }
        }

        private func strandedClaims() async -> [String] {
            do {
                let listing = try await VolumeListing(place.directory.load())
                return listing.stranded(byRemoving: name)
            } catch {
                return ["cannot tell which claims it strands (\(error)); see `martlet volume list`"]
            }
        }
    }
}
