package import ArgumentParser
import Glibc
import Host
import HostFiles
import Isolation
import Supervisor

/// What a command does to its cluster, which decides how it may find it.
package enum ClusterUse {
    case reads, changes, deletesData

    package init(_ command: any ParsableCommand) {
        switch command {
        case let undo as UndoCommand: self = undo.dryRun ? .reads : .changes
        case let apply as ApplyCommand: self = apply.dryRun ? .reads : .changes
        case let part as BackupCommand.RestorePart: self = part.dryRun ? .reads : .deletesData
        case is ResetCommand, is NodeCommand.Remove, is ImageCommand.Remove, is StoreDelete,
            is StoreCompact, is StoreRecover, is StoreMemberRemove, is StoreMemberSet,
            is StoreMemberReplace, is VolumeCommand.Purge:
            self = .deletesData
        case is ConfigCommand.SetValue, is ConfigCommand.Unset, is ConfigCommand.Undo,
            is AccessCommand.Grant, is AccessCommand.Revoke,
            is TokenCommand.Create, is TokenCommand.Delete, is VolumeCommand.Move,
            is CertificateCommand.RotateCA, is ImageCommand.Import, is StorePut, is StoreDefrag,
            is StoreMemberAdd, is StoreMemberPromote, is StoreTransferLeader, is StoreAlarmDisarm:
            self = .changes
        default: self = .reads
        }
    }

    /// Call it before a command runs. It checks the choice of the cluster, points the hints there,
    /// and says which cluster it is, if no flag has named it and it is about to change or in doubt.
    static func begin(_ command: any ParsableCommand) throws {
        let use = ClusterUse(command)
        for group in groups(in: command) {
            if let request = (group as? any ClusterFlags)?.clusterRequest {
                try use.begin(request)
                return try requireOwner(of: request.directory, for: command)
            }
            if let options = group as? APIConnectionOptions { return use.begin(options) }
            if let flags = group as? AccessCommand.ContextFlags {
                return use.begin(try flags.options())
            }
        }
    }

    /// An isolated cluster cannot read the files that another user's command leaves in its folder.
    private static func requireOwner(of directory: DataDirectory, for command: any ParsableCommand)
        throws
    {
        switch command {
        case is StopCommand, is StatusCommand, is ResetCommand, is SupportBundleCommand,
            is LogsCommand:
            break
        default: if directory.isIsolated { try directory.requireOwnIsolation() }
        }
    }

    private func begin(_ request: ClusterRequest) throws {
        if let name = request.name {
            guard request.dataDir == nil else {
                throw CommandError("--name does not go with --data-dir")
            }
            _ = try NamedCluster(existing: name)
        }
        let (directory, source) = request.choice
        Hints.point(at: directory)
        Hints.omitImpliedFlags(directory: directory)
        let name = Hints.current.name
        if source == .context, self == .deletesData {
            let flag = ContextNote.flag(for: directory)
            throw CommandError(
                "a command that deletes data does not take the cluster of the current context;"
                    + " add \(flag) if you mean it")
        }
        if source == .fallback { MissingCluster.expect(in: directory) }
        if source == .fallback, ContextNote.tell(using: directory) { return }
        guard source != .flag, directory.hasLayout else { return }
        announce(name ?? "in \(directory.path)", isFromContext: source == .context)
    }

    private func begin(_ options: APIConnectionOptions) {
        guard options.cluster.name == nil, options.context == nil,
            options.kubeconfig == nil,
            // The command reports what is wrong with the files.
            let config = try? Kubeconfig(path: nil, context: nil, warns: false),
            !ContextNote.tell(using: config)
        else { return }
        let own = DataDirectory(owningKubeconfig: config.contextFile)
        let isDefault = own == DataDirectory(".martlet") || Kubeconfig.variable("KUBECONFIG") != nil
        announce(
            "\(config.contextName) at \(config.server.authority)",
            isFromContext: own == nil || !isDefault)
    }

    /// A script that relies on a default hears nothing, because cron would mail it.
    private func announce(_ cluster: String, isFromContext: Bool) {
        guard self != .reads, isFromContext || isatty(STDERR_FILENO) == 1 else { return }
        let reason = isFromContext ? ", from the current context" : ""
        say(ChangeText.printable("using the cluster \(cluster)\(reason)"), to: STDERR_FILENO)
    }

    /// A command and its option groups at any depth, outer ones first.
    private static func groups(in arguments: any ParsableArguments) -> [any ParsableArguments] {
        let inner = Mirror(reflecting: arguments).children.compactMap { $0.value as? any Group }
        return [arguments] + inner.flatMap { groups(in: $0.arguments) }
    }
}

private protocol Group {
    var arguments: any ParsableArguments { get }
}

extension OptionGroup: Group {
    fileprivate var arguments: any ParsableArguments { wrappedValue }
}

extension Hints {
    /// From now on, hints are for the cluster in this directory.
    static func point(at directory: DataDirectory) {
        var hints = current
        hints.directory = directory.path
        hints.isImplied = { _ in false }
        hints.name = NamedCluster(at: directory)?.name
        hints.isDirectoryHidden = Files.isHidden(directory.layoutPath)
        hints.isHostDefault =
            directory.path == DataDirectory.hostDefault && !Files.exists(".martlet")
        current = hints
    }
}
