import Configuration
import EtcdMember
import Host
import HostFiles

/// Decides whether `martlet server` or `martlet agent`, given no data directory, means the joined
/// host. What such a command meant on one machine comes first.
package struct BareCommand {
    private let home: DataDirectory
    private let workingDirectory: String
    private let packagedConfig: String

    package init(
        home: String = DataDirectory.hostDefault, workingDirectory: String = ".",
        packagedConfig: String = "/etc/martlet/config.yaml"
    ) {
        self.packagedConfig = packagedConfig
        self.home = DataDirectory(home)
        self.workingDirectory = workingDirectory
    }

    /// False for a store member: one with etcd's flags or variables, or with a `default.etcd`.
    package func meansServer(etcdFlags: [String], environment: [String: String]) -> Bool {
        home.isJoinedHost && etcdFlags.isEmpty && !EtcdFlags.areGiven(in: environment)
            && !DataDirectory(workingDirectory + "/default.etcd").hasLayout
    }

    /// False in the folder of `martlet up`, where it runs that cluster's first agent.
    package var meansAgent: Bool {
        home.isJoinedHost && !DataDirectory(workingDirectory + "/.martlet").hasLayout
    }

    /// Adds the flags of the host's last start to a bare command or one with `--rejoin`, or else
    /// the package's configuration file: defaults would shorten the history and turn auditing off.
    /// `others` are the words that are no flags of the command.
    func complete(_ sources: inout FlagSources, others: [String]) throws(HostError) {
        guard let role = HostRole(rawValue: sources.command.rawValue),
            resumesHost(role, sources, others: others)
        else { return }
        let directory = DataDirectory(sources.commandLine.value(of: "data-dir") ?? home.path)
        let stored: StoredHost = directory.load()
        // The flags of one role are not those of the other.
        guard try stored.joined?.identity.role == role else { return }
        sources.commandLine.append(GivenFlag(name: "data-dir", value: directory.path))
        sources.remembered = try stored.remembered
        if sources.remembered.flags.isEmpty, directory == home,
            Files.exists(packagedConfig) || Files.isHidden(packagedConfig)
        {
            sources.remembered.add(GivenFlag(name: "config", value: packagedConfig))
        }
    }

    /// The directory that these flags mean, and whether the command runs a whole joined host there.
    func place(of sources: FlagSources, others: [String])
        -> (directory: DataDirectory, isWholeHost: Bool)
    {
        let flags: [GivenFlag] = sources.merged().flags
        let named: DataDirectory? = flags.value(of: "data-dir").map { DataDirectory($0) }
        let local: DataDirectory = named ?? DataDirectory(".martlet")
        guard let role = HostRole(rawValue: sources.command.rawValue),
            flags.names.isDisjoint(with: ["replica", "node"])
        else { return (local, false) }
        let isMeant: Bool =
            named != nil || sources.configPath != nil
            || !flags.names.contains("store-endpoints") && means(role, others: others)
        let isWholeHost: Bool =
            HostConfiguration.joiningFlag(among: flags, of: sources.table) != nil
            || isMeant && (named ?? home).isJoinedHost
        return (isWholeHost ? named ?? home : local, isWholeHost)
    }

    private func means(_ role: HostRole, others: [String]) -> Bool {
        role == .agent
            ? meansAgent : meansServer(etcdFlags: others, environment: ServerCommand.environment())
    }

    /// Whether the command leaves it to the joined host to say how it runs.
    private func resumesHost(_ role: HostRole, _ sources: FlagSources, others: [String]) -> Bool {
        let given: Set<String> = sources.commandLine.names
        guard given.isDisjoint(with: ["replica", "node", "config", "describe-etcd-flags"]) else {
            return false
        }
        if given.contains("rejoin") { return given.contains("server") }
        return given.isDisjoint(with: ["data-dir", "store-endpoints", "restore"])
            && HostConfiguration.joiningFlag(among: sources.commandLine, of: sources.table) == nil
            && means(role, others: others)
    }
}
