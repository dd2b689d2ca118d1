package import Basics
import ClusterSettings
package import HostFiles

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
    /// Remarks for the person who starts the host.
    package private(set) var notes: [String] = []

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
            throw FlagError("unknown option '--\(stray.name)'")
        }
        var host = HostSpecification(
            directory: stored.directory, local: asked.command.isLocal ? LocalOptions() : nil,
            options: HostOptions(role: asked.command == .agent ? .agent : .server))
        for setting in asked.table.settings {
            let stated: [String] = setting.texts(in: merged.flags)
            let texts: [String] = stated.isEmpty ? setting.defaultTexts : stated
            if !texts.isEmpty { try setting.apply(texts, &host) }
        }
        host.remembered = merged.remembered
        var result = HostConfiguration(
            specification: host, flags: merged.flags, facts: facts, command: asked.command,
            table: asked.table, sources: merged.sources, stored: stored)
        try result.check(asked)
        result.addFacts(for: asked.command)
        if asked.command == .start { try result.completeStart(kind: asked.kind) }
        if asked.command.isLocal || facts.runsJoinedHost {
            result.notes = try result.dropWhatFilesNoLongerState(asked)
        }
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
                return Value(name: setting.name, texts: all, source: .file("host.json"))
            }
            if !stated.isEmpty, let source = sources[table.key(of: setting.name)] {
                return Value(name: setting.name, texts: stated, source: source)
            }
            if case .kept(let file) = setting.memory, stored.hasLayout,
                let kept: [String] = try setting.keptTexts?(stored), !kept.isEmpty
            {
                return Value(name: setting.name, texts: kept, source: .file(file))
            }
            return Value(name: setting.name, texts: setting.defaultTexts, source: .byDefault)
        }
    }

    private mutating func addFacts(for command: HostCommandName) {
        if command.isLocal { specification.remembered.environment = facts.environment }
        if command == .server { specification.isForDevelopment = facts.isInContainerImage }
        if command == .server || command == .agent, specification.options.token == nil {
            specification.options.token = facts.token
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

    /// Adds what only `martlet start` decides.
    private mutating func completeStart(kind: FlagSources.File) throws {
        var local: LocalOptions = specification.local ?? LocalOptions()
        let forgotten: [String] = flags.values(of: "forget")
        if !forgotten.isEmpty { local.forgotten = forgotten }
        if forgotten.contains("store-only"), !local.isStoreOnly { local.endsStoreOnly = true }
        if !stored.hasLayout, specification.options.restore == nil, !local.isStoreOnly,
            local.nodes != 0, specification.options.runtime.kind == nil
        {
            specification.options.runtime.kind = .containerd
        }
        local.formerLabels = NodeLabel.remembered(in: try stored.remembered)
        local.nodeNames = kind.flags.value(of: "nodes").flatMap { Int($0) }
            .map { ClusterLayout.nodeNames(count: $0) }
        specification.local = local
        guard stored.hasLayout, local.nodeNames != nil, specification.options.restore == nil else {
            return
        }
        specification.matchKindNodes(
            among: try stored.layout.nodes, labels: try stored.kindLabels())
    }
}

extension HostSetting {
    fileprivate var defaultTexts: [String] { defaultText.map { [$0] } ?? [] }
}
