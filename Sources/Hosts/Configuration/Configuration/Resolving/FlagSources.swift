package import HostFiles

/// Where a setting's value comes from.
package enum SettingSource: Sendable, Equatable {
    case commandLine, configFile, kindFile
    /// The host's settings file.
    case saved
    /// An agent has it from its servers.
    case servers
    case byDefault
}

/// All that is asked of one start of a host.
///
/// The command line wins over the configuration file, which wins over what the host has saved. A
/// setting comes whole from one source, so lists are replaced and never joined. It stays until a
/// source changes it, `--forget` names it, or the file that stated it no longer does.
package struct FlagSources: Sendable {
    /// What a configuration file or a kind file says.
    package struct File: Sendable, Equatable {
        package var flags: [GivenFlag]
        /// Also holds the switches that it turns off, and the lists that it leaves empty.
        package var names: Set<String>

        package init(_ flags: [GivenFlag] = [], alsoStating names: Set<String> = []) {
            (self.flags, self.names) = (flags, flags.names.union(names))
        }

        fileprivate func filter(_ isKept: (String) -> Bool) -> File {
            File(flags.filter { isKept($0.name) }, alsoStating: names.filter(isKept))
        }
    }

    package struct Merged: Sendable, Equatable {
        /// All flags that hold, with absolute paths. They begin with those of the command line.
        package var flags: [GivenFlag] = []
        /// By `SettingTable.key`.
        var sources: [String: SettingSource] = [:]
        /// The settings that return to their defaults.
        var dropped: Set<String> = []
        /// What the host saves for its next start.
        package var remembered: RememberedFlags = RememberedFlags()
    }

    package let command: HostCommandName
    package let table: SettingTable
    package var commandLine: [GivenFlag]
    /// The contents of `configPath`.
    package var config: File = File()
    package var kind: File = File()
    /// Empty for a command that runs a single process, and for a restore.
    package var remembered: RememberedFlags = RememberedFlags()
    private let workingDirectory: String

    package init(_ command: HostCommandName, commandLine: [GivenFlag], workingDirectory: String) {
        (self.command, table) = (command, SettingTable(command))
        (self.commandLine, self.workingDirectory) = (commandLine, workingDirectory)
    }

    /// Whether the command line names the configuration file.
    package var isConfigGiven: Bool { commandLine.names.contains("config") }

    /// The configuration file that holds.
    package var configPath: String? {
        (isConfigGiven ? commandLine : saved.flags).value(of: "config")
    }

    package var forgotten: Set<String> { Set(commandLine.values(of: "forget").map(table.key)) }

    package func merged() -> Merged {
        var merged = Merged()
        func take(_ file: File, from source: SettingSource, in folder: String = workingDirectory) {
            merged.flags += table.anchoring(file.flags, in: folder)
                .filter { merged.sources[table.key(of: $0.name)] == nil }
            merged.sources.merge(file.names.map { (table.key(of: $0), source) }) { old, _ in old }
        }
        let folder: String = (isConfigGiven ? nil : remembered.configFolder) ?? workingDirectory
        take(File(commandLine), from: .commandLine)
        take(config.filter(countsInConfig), from: .configFile, in: folder)
        take(kind, from: .kindFile)
        merged.dropped = forgotten.union(withdrawn).subtracting(merged.sources.keys)
        // A list that the file leaves empty replaces the one that the directory keeps.
        merged.dropped.formUnion(
            config.names.subtracting(merged.flags.names).filter {
                table[$0]?.memory == .kept && table[$0]?.form == .repeatable
            })
        if merged.flags.contains("--no-store-only")
            || endsStoreOnly && merged.sources["store-only"] == nil
        {
            merged.dropped.formUnion(["store-only", "plaintext"])
        }
        let rest: RememberedFlags = saved.without(merged.dropped)
        take(File(rest.flags), from: .saved)

        merged.remembered.flags = merged.flags.filter { table[$0.name]?.memory == .repeated }
        let stated: [String: RememberedFlags.Origin] = merged.sources
            .filter { table[$0.key]?.memory != .once }.compactMapValues(\.origin)
        merged.remembered.origins = (rest.origins ?? [:]).merging(stated) { $1 }
        merged.remembered.restoredFrom =
            merged.sources["restore"] == .configFile
            ? config.flags.value(of: "restore") : remembered.restoredFrom
        if configPath != nil {
            (merged.remembered.configValues, merged.remembered.configFolder) = (
                configValues, folder
            )
        }
        return merged
    }

    /// Whether another source states this key of the configuration file, which may then be blank.
    package func overridesConfig(_ name: String) -> Bool {
        let key: String = table.key(of: name)
        return commandLine.contains { table.key(of: $0.name) == key }
            || !isConfigGiven && saved.origins?[key] ?? .configFile != .configFile
    }

    /// Whether the command line asks for Kubernetes, which cannot do without TLS either.
    private var endsStoreOnly: Bool {
        forgotten.contains("store-only") || commandLine.value(of: "nodes") ?? "0" != "0"
            || !commandLine.names.isDisjoint(with: ["runtime", "manifests"])
    }

    private var saved: RememberedFlags { remembered.without(forgotten) }

    /// A file that is only read again does not take back what the command line has changed since.
    /// A value that was edited in it is a later change, and counts.
    private func countsInConfig(_ name: String) -> Bool {
        let key: String = table.key(of: name)
        if isOutdatedByCommandLine(key) || isOfFinishedRestore(key) { return false }
        guard !isConfigGiven else { return true }
        guard !kind.names.contains(key) else { return false }
        let isEdited: Bool = remembered.configValues.map { $0[key] != configValues[key] } ?? false
        return isEdited || !overridesConfig(name)
    }

    /// A service reads its file at every start, but the host is restored from it only once.
    private func isOfFinishedRestore(_ key: String) -> Bool {
        guard let done: String = remembered.restoredFrom, done == config.flags.value(of: "restore")
        else { return false }
        // Without a repository, the password has only opened the source.
        return table[key]?.section == .restoring
            || key == "backup-password-file" && !config.names.contains("backup-repository")
    }

    /// If the command line says how the host joins, what the file said at first does not count.
    private func isOutdatedByCommandLine(_ key: String) -> Bool {
        let typed: Set<String> = commandLine.names
        let tokens: Set<String> = ["token", "token-file"]
        let founding: Set<String> = ["cluster-init", "restore", "as-copy", "old-pki"]
        if !isConfigGiven, !typed.isDisjoint(with: ["cluster-init", "server"]) {
            return founding.union(tokens).union(["server", "rejoin"]).contains(key)
        }
        guard typed.contains("rejoin") else { return false }
        return founding.contains(key) || tokens.contains(key) && !typed.isDisjoint(with: tokens)
    }

    /// Without the settings that hold for one start, such as a token.
    private var configValues: [String: [String]] {
        var values: [String: [String]] = [:]
        for name in config.names {
            guard let setting: HostSetting = table[name], setting.memory != .once else { continue }
            values[table.key(of: name)] = setting.texts(in: config.flags)
        }
        return values
    }

    /// The settings that came from a file, if this start has read that file or forgets it.
    private var withdrawn: Set<String> {
        var read: Set<RememberedFlags.Origin> = []
        if configPath != nil || forgotten.contains("config") { read.insert(.configFile) }
        if commandLine.names.contains("kind-config") { read.insert(.kindFile) }
        return Set((remembered.origins ?? [:]).filter { read.contains($0.value) }.keys)
    }
}

extension SettingSource {
    fileprivate var origin: RememberedFlags.Origin? {
        switch self {
        case .commandLine: .commandLine
        case .configFile: .configFile
        case .kindFile: .kindFile
        case .saved, .servers, .byDefault: nil
        }
    }
}
