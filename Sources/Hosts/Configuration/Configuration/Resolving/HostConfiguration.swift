package import Basics
import ClusterSettings
package import HostFiles

import enum Supervisor.Remedy

/// What resolving needs to know about this process and its machine.
package struct HostFacts: Sendable {
    /// Whether `martlet server` or `martlet agent` runs a whole host, and not one process.
    package var runsJoinedHost: Bool = false
    package var isInContainerImage: Bool = false
    /// The value of `MARTLET_TOKEN`.
    package var token: String?
    package var environment: RememberedEnvironment = RememberedEnvironment { _ in nil }
    /// The time that `--to-time` means here and now.
    package var restoreTime: WallTime?

    package init() {}
}

/// The settings of one start, each with its source.
package struct HostConfiguration: Sendable {
    package struct Value: Sendable, Equatable {
        package let name: String
        /// As the flag takes them. It is empty if only the help can say what holds.
        package let texts: [String]
        package let source: SettingSource
    }

    /// What the processes run from.
    package var specification: HostSpecification
    /// The flags that hold, with absolute paths.
    package let flags: [GivenFlag]
    package let facts: HostFacts

    let command: HostCommandName
    let table: SettingTable
    let sources: [String: SettingSource]
    let stored: StoredHost

    /// Decides every setting from what is asked for, what the data directory holds, and the facts.
    /// It reads nothing else. Throws a `FlagError` for a mistake in the flags, and the file's error
    /// if it needs one that is unreadable.
    package static func resolve(_ asked: FlagSources, stored: StoredHost, facts: HostFacts) throws
        -> HostConfiguration
    {
        let merged: FlagSources.Merged = asked.merged()
        if let stray = merged.flags.first(where: { asked.table[$0.name] == nil }) {
            let isSaved: Bool = merged.sources[stray.name] == .saved
            throw FlagError(
                "unknown option '--\(stray.name)'", remedy: isSaved ? .forget(stray.name) : nil)
        }
        var host = HostSpecification(
            directory: stored.directory, local: asked.command.isLocal ? LocalOptions() : nil,
            options: HostOptions(role: asked.command == .agent ? .agent : .server))
        let isWholeHost: Bool = asked.command.isLocal || facts.runsJoinedHost
        // A process that is started by hand has its host's settings, like a supervised one.
        if !isWholeHost, !merged.flags.names.contains("store-endpoints") {
            try SettingTable(try stored.command).apply(try stored.remembered.flags, to: &host)
        }
        try asked.table.apply(merged.flags, to: &host)
        host.remembered = merged.remembered
        var result = HostConfiguration(
            specification: host, flags: merged.flags, facts: facts, command: asked.command,
            table: asked.table, sources: merged.sources, stored: stored)
        try result.check(asked)
        result.addFacts(for: asked.command)
        if asked.command.isLocal { try result.completeLocal(asked) }
        if isWholeHost { try result.reset(merged.dropped) }
        if result.specification.options.restore != nil {
            let name: String? = result.settingForKubernetes
            result.specification.local?.settingForKubernetes = name
        }
        return result
    }

    /// Each setting of the host with the value that holds. Those of the whole cluster are left out,
    /// because only the store knows them. Throws if a file is unreadable.
    package func values() throws -> [Value] {
        let own: [HostSetting] = table.settings.filter {
            $0.memory != .once && $0.help != nil && !$0.name.hasPrefix("no-")
                && Setting(rawValue: $0.name) == nil
        }
        return try own.map { setting in
            let stated: [String] = setting.texts(in: flags)
            if setting.name == "disable", let servers = try stored.joined?.disabled,
                !servers.isEmpty
            {
                let all: [String] = Set(stated.commaSeparated + servers).sorted()
                return Value(name: setting.name, texts: all, source: .servers)
            }
            if !stated.isEmpty, let source = sources[table.key(of: setting.name)] {
                return Value(name: setting.name, texts: stated, source: source)
            }
            if stored.hasLayout, let kept: [String] = try setting.keptTexts?(stored), !kept.isEmpty
            {
                return Value(name: setting.name, texts: kept, source: .saved)
            }
            return Value(
                name: setting.name, texts: setting.defaultText.map { [$0] } ?? [],
                source: .byDefault)
        }
    }

    /// `MARTLET_TOKEN`, where it counts. A host that only starts again may have any leftover there,
    /// which must not become a token of its cluster unless it has chosen one before.
    private var environmentToken: String? {
        guard let text: String = facts.token, !text.allSatisfy(\.isWhitespace) else { return nil }
        let options: HostOptions = specification.options
        guard let host: HostSettings = try? stored.joined, !options.rejoins, options.restore == nil
        else { return text }
        let hasChosen: Bool = host.chosenTokens?.contains { $0.role == .server } == true
        return hasChosen || JoinToken(text) != nil ? text : nil
    }

    private mutating func addFacts(for command: HostCommandName) {
        if command.isLocal { specification.remembered.environment = facts.environment }
        if command == .server { specification.isForDevelopment = facts.isInContainerImage }
        if command == .server || command == .agent, specification.options.token == nil {
            specification.options.token = environmentToken
        }
        guard var restore: RestoreRequest = specification.options.restore else { return }
        restore.time = facts.restoreTime
        // Without `--backup-repository`, the password only opens the source of the restore. So a
        // copy never keeps that of its original.
        restore.passwordPath = specification.options.backups.passwordPath
        restore.isPasswordASetting = specification.options.backups.repository != nil
        if !restore.isPasswordASetting { specification.options.backups.passwordPath = nil }
        specification.options.restore = restore
    }

    /// Adds what follows for a local cluster from a kind file and from the last start.
    private mutating func completeLocal(_ asked: FlagSources) throws {
        var local: LocalOptions = specification.local ?? LocalOptions()
        if asked.forgotten.contains("store-only"), !local.isStoreOnly { local.endsStoreOnly = true }
        local.formerLabels = NodeLabel.remembered(in: try stored.remembered)
        local.nodeNames = asked.kind.flags.value(of: "nodes").flatMap { Int($0) }
            .map { ClusterLayout.nodeNames(count: $0) }
        specification.local = local
        guard stored.hasLayout, local.nodeNames != nil, specification.options.restore == nil else {
            return
        }
        let layout: ClusterLayout = try stored.layout
        specification.matchKindNodes(among: layout.nodes, labels: layout.kindLabels ?? [:])
    }
}

extension StoredHost {
    /// The command that starts this host.
    package var command: HostCommandName {
        get throws { try joined.map { $0.identity.role == .agent ? .agent : .server } ?? .start }
    }
}
