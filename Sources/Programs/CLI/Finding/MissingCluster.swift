import Basics
import Host
import HostFiles

/// Words the error of a command that was given no cluster, and has found none by itself.
package enum MissingCluster {
    /// Why the current context has led to no cluster.
    package enum Context: Sendable {
        case absent
        /// The context of this name is not that of a cluster on this machine.
        case foreign(String)
        /// Its cluster is a plain user's, which root leaves alone.
        case ofUser(String)
    }

    /// The default on which this process's command has fallen back. Some commands need no cluster
    /// there, so only their error is reworded.
    private static let fallback: Locked<DataDirectory?> = Locked(nil)

    static func expect(in directory: DataDirectory) { fallback.withLock { $0 = directory } }

    /// Any other error stays as it is.
    static func explained(_ error: CommandError) -> String {
        guard let directory: DataDirectory = fallback.withLock({ $0 }),
            error.directoryWithoutCluster == directory.path
        else { return error.message }
        let context: Context? = Kubeconfig.current.map {
            $0.dataDirectory == nil ? .foreign($0.contextName) : .ofUser($0.contextName)
        }
        let names: [String] = ((try? NamedCluster.all()) ?? []).map(\.name)
        return ChangeText.printable(
            text(context: context ?? .absent, folder: directory.path, names: names))
    }

    /// - Parameter names: those of this user's named clusters.
    package static func text(context: Context, folder: String, names: [String]) -> String {
        let choices: String = names.prefix(3).map { "--name " + $0 }.joined(separator: " or ")
        var next: String = names.isEmpty ? "run `martlet start NAME`" : "add " + choices
        if names.count > 3 { next += ", or see `martlet list`" }
        let cause: String
        switch context {
        case .absent: cause = "there is no current context"
        case .foreign(let name): cause = "the context \(name) is not a cluster of this machine"
        case .ofUser(let name):
            cause = "the cluster of the context \(name) is not root's"
            next = "run the command as its owner, without sudo"
        }
        return "\(cause), and \(folder) holds no cluster; \(next)"
    }
}
