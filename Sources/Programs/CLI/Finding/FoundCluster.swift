import Glibc
import Host
package import HostFiles
import Supervisor

/// The cluster that a command means.
///
/// Every command finds it in the same way: by a name or `--data-dir`, else by the current context
/// if that leads to a cluster on this machine, and else it is the host's own installation.
package struct FoundCluster: Equatable, Sendable {
    package enum Source: Sendable { case flag, context, host }

    package let directory: DataDirectory
    package let source: Source

    /// The rule itself. A context that leads to the host's installation counts as the host, so
    /// that a server's commands work the same whether or not its kubeconfig was merged.
    package init(given: DataDirectory?, context: @autoclosure () -> DataDirectory?) {
        let host = DataDirectory(DataDirectory.hostDefault)
        if let given {
            (directory, source) = (given, .flag)
        } else if let current: DataDirectory = context(), !current.isSame(as: host) {
            (directory, source) = (current, .context)
        } else {
            (directory, source) = (host, .host)
        }
    }

    /// That of a command without flags. It is looked up once, so that a command stays with its
    /// cluster when another terminal switches the context.
    static let implied = FoundCluster(given: nil, context: Kubeconfig.current?.usableDirectory)

    /// The cluster that `start` or `up` runs, which need not exist yet. These commands make a
    /// cluster, so they never follow the context: without flags they mean the one named `default`.
    static func toStart(name: String?, dataDir: String?) throws(HostError)
        -> (directory: DataDirectory, named: NamedCluster?)
    {
        guard name == nil || dataDir == nil else {
            throw HostError("--name does not go with --data-dir")
        }
        if let dataDir {
            CommandWriter.point(at: DataDirectory(dataDir), isStarting: true)
            return (DataDirectory(dataDir), nil)
        }
        let named = try NamedCluster(name ?? NamedCluster.defaultName)
        CommandWriter.point(at: named.directory, isStarting: true)
        if name == nil, !named.directory.holdsCluster, DataDirectory(".martlet").holdsCluster {
            say(
                "note: making the cluster \(named.name); for the one in ./.martlet, pass"
                    + " --data-dir .martlet", to: STDERR_FILENO)
        }
        return (named.directory, named)
    }

    /// Throws if nothing has led to a cluster, or if only the context has and data is at stake.
    func check(deletesData: Bool) throws(HostError) {
        if source == .context, deletesData {
            let flag: String =
                NamedCluster(at: directory).map { "--name " + $0.name }
                ?? "--data-dir " + shellQuoted(directory.path)
            throw HostError(
                "a command that deletes data does not take the cluster of the current context;"
                    + " add \(flag) if you mean it")
        }
        guard source == .host else { return }
        do { try Kubeconfig.requireReadable() } catch {
            throw HostError(
                "\(error.message); correct it, or name the cluster with --name or --data-dir")
        }
        if directory.holdsCluster { return }
        let context: Context? = Kubeconfig.current.map {
            $0.dataDirectory == nil ? .foreign($0.contextName) : .ofUser($0.contextName)
        }
        let names: [String] = ((try? NamedCluster.all()) ?? []).map(\.name)
        throw HostError(
            ChangeText.printable(Self.whyMissing(context: context ?? .absent, names: names)))
    }

    /// Why the current context has led to no cluster.
    package enum Context: Sendable {
        case absent
        /// The context of this name is not that of a cluster on this machine.
        case foreign(String)
        /// Its cluster belongs to a non-root user, and this command runs as root.
        case ofUser(String)
    }

    /// - Parameter names: those of this user's named clusters.
    package static func whyMissing(context: Context, names: [String]) -> String {
        let choices: String = names.prefix(3).map { "--name " + $0 }.joined(separator: " or ")
        var next: String =
            names.isEmpty ? "add --data-dir, or run `martlet start NAME`" : "add " + choices
        if names.count > 3 { next += ", or see `martlet list`" }
        let cause: String
        switch context {
        case .absent: cause = "there is no current context"
        case .foreign(let name): cause = "the context \(name) is not a cluster of this machine"
        case .ofUser(let name):
            cause = "the cluster of the context \(name) is not root's"
            next = "run the command as its owner, without sudo"
        }
        return "\(cause), and \(DataDirectory.hostDefault) holds no cluster; \(next)"
    }
}

extension DataDirectory {
    /// Also true for a cluster that this user may not read, that is damaged, or that only runs.
    var holdsCluster: Bool {
        hasLayout || Files.isHidden(layoutPath) || Files.exists(pkiPath)
            || RunningSupervisor(lockPath: lockPath) != nil
    }

    /// Whether both paths lead to one folder.
    func isSame(as other: DataDirectory) -> Bool {
        self == other
            || Files.identity(path) != nil && Files.identity(path) == Files.identity(other.path)
    }
}
