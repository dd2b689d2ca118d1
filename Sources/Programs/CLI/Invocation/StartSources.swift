import Configuration
import Glibc
import Host
import HostFiles
import Isolation
import Supervisor

/// Finds the cluster that a `martlet start` means, and reads the sources of its settings.
struct StartSources {
    private(set) var sources: FlagSources
    private(set) var stored: StoredHost = StoredHost(empty: DataDirectory("/"))

    /// Also gives this process, and so the cluster, the variables of the last start.
    init(_ typed: FlagSources, operand: String?, among words: [String]) throws {
        sources = typed
        if let operand { try Self.refuseAsListItem(operand, among: words) }
        var name: String? = typed.commandLine.value(of: "name") ?? operand
        if let operand, operand == "true" || operand == "false" {
            throw CommandError("a switch takes no value; leave out \"\(operand)\"", exitCode: 64)
        }
        if let operand, operand != name {
            throw CommandError("give the cluster's name once, not also as \"\(operand)\"")
        }
        try readConfig()
        let dataDir: String? = (sources.config.flags + sources.commandLine).value(of: "data-dir")
        var kindFile: KindConfig?
        if let path: String = sources.commandLine.value(of: "kind-config") {
            let bytes = try path == "-" ? ApplyCommand.standardInput() : Files.read(path)
            let kind = try KindConfig(bytes, path: path, workingDirectory: currentDirectory())
            kindFile = kind
            for warning in kind.warnings { say("warning: \(warning)", to: 2) }
            sources.kind = FlagSources.File(
                kind.flags.map(GivenFlag.init(written:)), alsoStating: KindConfig.listFlags)
            if dataDir == nil { name = name ?? kind.name }
        }
        let (directory, named) = try FoundCluster.toStart(name: name, dataDir: dataDir)
        try kindFile?.checkMounts(outside: directory.path) { try Files.resolvedIfPresent($0) }
        sources.commandLine.append(GivenFlag(name: "data-dir", value: directory.path))
        if let named { sources.commandLine.append(GivenFlag(name: "name", value: named.name)) }
        stored = directory.load()
        if stored.isIsolated { try directory.requireOwnIsolation() }
        try stored.requireNoJoinedHost()
        try resume(try stored.remembered, chosen: try named?.chosenPorts() ?? [])
        if !sources.isConfigGiven { try readConfig() }
    }

    /// Throws if a word that would name a new cluster looks like a list's second value.
    private static func refuseAsListItem(_ operand: String, among words: [String])
        throws(CommandError)
    {
        let before: ArraySlice<String> = words.prefix(upTo: words.lastIndex(of: operand) ?? 0)
        guard let word: String = before.suffix(2).last(where: { $0.hasPrefix("--") }) else {
            return
        }
        let flag: String = GivenFlag(written: word).name
        let fits: Bool =
            ["ingress-class", "forget", "plugin"].contains(flag)
            || flag == "disable" && KubernetesOptions.Component(rawValue: operand) != nil
        guard fits, !NamedCluster.exists(operand) else { return }
        throw CommandError(
            "write --\(flag) \(operand) for another value, or --name \(operand) for a new cluster",
            exitCode: 64)
    }

    private mutating func readConfig() throws {
        guard let path: String = sources.configPath else { return }
        if !sources.isConfigGiven, try !Files.isPresent(path) {
            throw CommandError(
                "the cluster's configuration file \(path) is gone; give --config its new place, or"
                    + " run `martlet start --forget config`")
        }
        var status = stat()
        if unsafe stat(path, &status) == 0, status.st_mode & S_IFMT != S_IFREG {
            throw CommandError("--config \(path): start reads it more than once; give a plain file")
        }
        sources.config = try ConfigFile.read(path, among: sources)
    }

    /// - Parameter chosen: the flags of the ports that Martlet chose, and so may choose anew.
    private mutating func resume(_ last: RememberedFlags, chosen: Set<String>) throws {
        let forgotten: [String] = sources.commandLine.values(of: "forget")
        let known: Set<String> = last.flags.names.union(last.environment.values.keys).union(
            HostConfiguration.droppable)
        if let name = forgotten.first(where: { !known.contains($0) }) {
            throw CommandError("--forget: the cluster does not remember a flag --\(name)")
        }
        sources.remembered = last.without(chosen.union(forgotten))

        let shell: RememberedEnvironment = .ofProcess
        let values = last.environment.restarted(from: shell, forgetting: forgotten).values
        for (name, value) in values { unsafe setenv(name, value, 1) }
        let kept = values.filter { shell.values[$0.key] == nil && !$0.value.isEmpty }.keys.sorted()
        guard !kept.isEmpty else { return }
        say("note: keeping \(kept.joined(separator: ", ")) from the last start", to: 2)
    }
}
