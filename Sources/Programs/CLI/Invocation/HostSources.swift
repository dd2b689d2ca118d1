import Configuration
import EtcdMember
import Glibc
import Host
import HostFiles
import Isolation
import Supervisor

/// The folders of the host's own installation. A test can name others.
package struct Installation {
    let directory: DataDirectory
    let packagedConfig: String

    package init(
        directory: String = DataDirectory.hostDefault,
        packagedConfig: String = "/etc/martlet/config.yaml"
    ) {
        (self.directory, self.packagedConfig) = (DataDirectory(directory), packagedConfig)
    }
}

/// Finds the host that a command means, and reads the sources of its settings.
struct HostSources {
    private(set) var sources: FlagSources
    private(set) var stored: StoredHost = StoredHost(empty: DataDirectory("/"))
    /// Whether `martlet server` or `agent` runs a whole host, and not a single process.
    private(set) var runsJoinedHost: Bool = false

    /// For a local cluster, it also gives this process the variables of the last start.
    ///
    /// - Parameter others: the words that are no flags: a cluster's name, or etcd's flags.
    init(_ typed: FlagSources, others: [String], on installation: Installation) throws {
        sources = typed
        try readConfig()
        let dataDir: String? = sources.merged().flags.value(of: "data-dir")
        // An unset variable must not name the working directory.
        if dataDir == "" { throw FlagError("--data-dir is empty") }
        if sources.command.isLocal {
            try findLocalCluster(named: others.first, dataDir: dataDir)
        } else {
            try findHost(dataDir: dataDir, etcdFlags: others, on: installation)
        }
        if !sources.isConfigGiven { try readConfig() }
    }

    /// Those of a restart without flags.
    init(restarting stored: StoredHost) throws {
        self.stored = stored
        sources = FlagSources(try stored.command, commandLine: [], workingDirectory: "/")
        (sources.remembered, runsJoinedHost) = (try stored.remembered, stored.isJoined)
        try readConfig()
    }

    /// A restore begins with the flags that it is given, and not with the original's.
    private var isRestore: Bool { sources.commandLine.names.contains("restore") }

    private mutating func findLocalCluster(named operand: String?, dataDir: String?) throws {
        var name: String? = sources.commandLine.value(of: "name") ?? operand
        if let operand, operand != name {
            throw HostError("give the cluster's name once, not also as \"\(operand)\"")
        }
        var kindFile: KindConfig?
        if let path: String = sources.commandLine.value(of: "kind-config") {
            let bytes = try path == "-" ? ApplyCommand.standardInput() : Files.read(path)
            let kind = try KindConfig(bytes, path: path, workingDirectory: currentDirectory())
            kindFile = kind
            for warning in kind.warnings { printNotice(.warning(warning)) }
            sources.kind = FlagSources.File(
                kind.flags.map(GivenFlag.init(written:)), alsoStating: KindConfig.listFlags)
            if dataDir == nil { name = name ?? kind.name }
        }
        let (directory, named) = try FoundCluster.toStart(name: name, dataDir: dataDir)
        try kindFile?.checkMounts(outside: directory.path) { try Files.resolvedIfPresent($0) }
        if let named { sources.commandLine.append(GivenFlag(name: "name", value: named.name)) }
        stored = directory.load()
        if stored.isIsolated { try directory.requireOwnIsolation() }
        try stored.requireNoJoinedHost()
        guard !isRestore || stored.hasLayout else { return }
        // Martlet may choose the ports anew that it chose before.
        sources.remembered = try stored.remembered.without(try named?.chosenPorts() ?? [])
        let shell: RememberedEnvironment = .ofProcess
        let values: [String: String] = sources.remembered.environment
            .restarted(from: shell, forgetting: Array(sources.forgotten)).values
        for (name, value) in values { unsafe setenv(name, value, 1) }
        let kept = values.filter { shell.values[$0.key] == nil && !$0.value.isEmpty }.keys.sorted()
        guard !kept.isEmpty else { return }
        printNotice(.note("keeping \(kept.joined(separator: ", ")) from the last start"))
    }

    /// The flags and the host's installation decide the role. The working directory never does.
    private mutating func findHost(
        dataDir: String?, etcdFlags: [String], on installation: Installation
    ) throws {
        let flags: [GivenFlag] = sources.merged().flags
        let given: DataDirectory? = dataDir.map { DataDirectory($0) }
        guard sources.command != .network, flags.names.isDisjoint(with: ["replica", "node"]) else {
            stored = (given ?? FoundCluster.implied.directory).load()
            return CommandWriter.point(at: stored.directory)
        }
        let directory: DataDirectory = given ?? installation.directory
        let isAgent: Bool = sources.command == .agent
        let isOtherServer: Bool =
            !isAgent && given == nil && !sources.isConfigGiven
            && (!etcdFlags.isEmpty || EtcdFlags.areGiven(in: ServerCommand.environment())
                || flags.names.contains("store-endpoints"))
        runsJoinedHost =
            HostConfiguration.joiningFlag(among: flags, of: sources.table) != nil
            || directory.isJoinedHost && !isOtherServer || isAgent && given == nil
        guard runsJoinedHost else {
            guard given != nil || !flags.names.contains("store-endpoints") else {
                throw FlagError("--store-endpoints needs --data-dir, --cluster-init or --server")
            }
            if let given { stored = given.load() }
            return
        }
        CommandWriter.point(at: directory)
        stored = directory.load()
        // The flags of one role are not those of the other.
        guard !isRestore, stored.isJoined, try stored.command == sources.command else { return }
        sources.remembered = try stored.remembered
        let packaged: String = installation.packagedConfig
        // With the defaults instead, the history would be shorter and auditing off.
        if sources.remembered.flags.isEmpty, directory == installation.directory,
            flags.names.isDisjoint(with: ["cluster-init", "server"]) || flags.contains("--rejoin"),
            Files.exists(packaged) || Files.isHidden(packaged)
        {
            sources.remembered.add(GivenFlag(name: "config", value: packaged))
        }
    }

    private mutating func readConfig() throws {
        guard let path: String = sources.configPath else { return }
        if !sources.isConfigGiven, try !Files.isPresent(path) {
            throw HostError(
                "the cluster's configuration file \(path) is gone; give --config its new place, or"
                    + " run `martlet \(sources.command) --forget config`")
        }
        var status = stat()
        if sources.command == .start || !sources.isConfigGiven, unsafe stat(path, &status) == 0,
            status.st_mode & S_IFMT != S_IFREG
        {
            throw HostError("--config \(path): start reads it more than once; give a plain file")
        }
        sources.config = try ConfigFile.read(path, among: sources)
    }
}
