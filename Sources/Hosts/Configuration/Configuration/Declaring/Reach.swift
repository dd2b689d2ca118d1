/// A command that runs a host, or one of its processes.
package enum HostCommandName: String, Sendable, CaseIterable {
    case start, up, server, agent, network

    /// Whether it runs a whole cluster on this machine.
    package var isLocal: Bool { self == .start || self == .up }
}

/// The commands that take a flag, and those among them whose help shows it.
package struct Reach: Sendable {
    package let commands: Set<HostCommandName>
    package let shownBy: Set<HostCommandName>

    static let local: Reach = only(.start, .up)
    static let servers: Reach = only(.start, .up, .server)
    static let joined: Reach = only(.server, .agent)
    static let hosts: Reach = only(.start, .up, .server, .agent)

    // Every command takes these, so that all hosts and processes can share a configuration file.
    static let shared: Reach = hosts.commands.union([.network]).shownOfAll
    static let sharedForNodes: Reach = hosts.commands.shownOfAll
    static let sharedForServers: Reach = servers.commands.shownOfAll

    static func only(_ commands: HostCommandName...) -> Reach {
        Reach(commands: Set(commands), shownBy: Set(commands))
    }
}

extension Set<HostCommandName> {
    fileprivate var shownOfAll: Reach {
        Reach(commands: Set(HostCommandName.allCases), shownBy: self)
    }
}

/// The headings of a command's help, in their order.
package enum HelpSection: String, Sendable, CaseIterable {
    case joining = "Joining"
    case common = "Common"
    case configuration = "Configuration"
    case network = "Network"
    case history = "History"
    case monitoring = "Monitoring"
    case access = "Access"
    case backups = "Backups"
    case restoring = "Restoring"
    case store = "Store"
    case general = ""

    /// Of the common flags, a joined host has only those of the runtime.
    package func title(in command: HostCommandName) -> String {
        self == .common && !command.isLocal ? "Runtime" : rawValue
    }
}
