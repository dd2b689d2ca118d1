import ArgumentParser
import Configuration
import Host
import HostFiles
import Supervisor

extension ConfigCommand {
    /// `martlet config show`
    struct Show: ReportingCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "show", abstract: "List this host's settings, each with its source.",
            discussion: """
                These are the settings that a restart without flags would have. Those that have \
                their defaults are left out unless you name one. The cluster need not run.
                """)

        @Argument(help: "A flag without its dashes, such as registry-mirror.") var key: String?
        @OptionGroup var place: ClusterFlags

        func perform() async throws {
            let stored: StoredHost = place.directory.load()
            let host: HostConfiguration = try Self.restart(of: stored)
            let values: [HostConfiguration.Value] = try host.values()
                .filter { key == nil ? $0.source != .byDefault : $0.name == key }
            if let key, values.isEmpty {
                throw HostError(
                    "this host has no setting \"\(key)\"; see also `martlet config get`")
            }
            let chosen: Set<String> =
                try NamedCluster(at: stored.directory)?.chosenPorts() ?? []
            let rows: [[String]] = values.map { value in
                let isChosen: Bool = value.source == .saved && chosen.contains(value.name)
                return [
                    value.name, value.texts.isEmpty ? "-" : value.texts.joined(separator: " "),
                    isChosen ? "chosen by Martlet" : Self.text(of: value.source, in: host),
                ].map(ChangeText.printable)
            }
            say(table([["KEY", "VALUE", "SOURCE"]] + rows))
            guard try stored.joined?.identity.role != .agent, try !stored.layout.isStoreOnly
            else { return }
            say(hinted("note: `martlet config get` lists the whole cluster's settings"), to: 2)
        }

        private static func restart(of stored: StoredHost) throws -> HostConfiguration {
            _ = try stored.layout
            let found = try HostSources(restarting: stored)
            var facts = HostFacts()
            facts.runsJoinedHost = found.runsJoinedHost
            return try HostConfiguration.resolve(found.sources, stored: stored, facts: facts)
        }

        private static func text(of source: SettingSource, in host: HostConfiguration) -> String {
            switch source {
            case .commandLine: "the command line"
            case .configFile: host.flags.value(of: "config") ?? "the configuration file"
            case .kindFile: "the kind file"
            case .saved: "an earlier start"
            case .servers: "the servers"
            case .byDefault: "the default"
            }
        }
    }
}
