import Glibc
import Host
import HostFiles
import Supervisor

/// Says which cluster is meant where a default directory and the current context differ.
enum ContextNote {
    /// The current context, if `.martlet` holds a cluster and the context leads to another.
    static var contextBesideFolder: Kubeconfig? {
        guard ClusterRequest.holdsCluster(folder), let current: Kubeconfig = .current,
            !current.leads(to: folder)
        else { return nil }
        // Nobody mistakes a store without Kubernetes for a cluster of another machine.
        let isStore: Bool = (try? folder.load().holdsOnlyAStore()) == true
        return isStore && current.dataDirectory == nil ? nil : current
    }

    private static var folder: DataDirectory { DataDirectory(".martlet") }

    /// The current context, if `directory` holds a cluster and the context leads to another one on
    /// this machine. A server whose administrator has a context elsewhere is not in doubt.
    private static func localContext(_ directory: DataDirectory) -> Kubeconfig? {
        guard ClusterRequest.holdsCluster(directory), let current: Kubeconfig = .current,
            current.dataDirectory != nil, !current.leads(to: directory)
        else { return nil }
        return current
    }

    /// For a command that has taken its default directory. Returns whether it said anything.
    static func tell(using directory: DataDirectory) -> Bool {
        let beside: Kubeconfig? =
            directory == folder ? contextBesideFolder : localContext(directory)
        guard let other: Kubeconfig = beside else { return false }
        let advice: String? = other.dataDirectory.map { "; for that, add \(flag(for: $0))" }
        note(
            "using the cluster in \(directory.path), not the current context \(other.contextName)"
                + (advice ?? ""))
        return true
    }

    /// For a command that has taken the current context. Returns whether it said anything.
    static func tell(using config: Kubeconfig) -> Bool {
        let own: String = folder.kubeconfigPath
        guard Files.exists(own) || Files.isHidden(own) else { return false }
        // Under sudo, the command may have taken the folder although its caller has a context.
        if config.leads(to: folder) { return tell(using: folder) }
        note(
            "using the cluster \(config.contextName) at \(config.server.authority), from the"
                + " current context; for this folder's, add --kubeconfig .martlet/kubeconfig")
        return true
    }

    /// Says so if the caller's kubectl would reach another cluster than the one that has started.
    static func afterStart(of directory: DataDirectory, canMerge: Bool = true) {
        guard Files.exists(directory.kubeconfigPath), let current: Kubeconfig = .current,
            !current.leads(to: directory)
        else { return }
        let isOwnFile: Bool = DataDirectory(owningKubeconfig: current.contextFile) != nil
        let isListed: Bool = Kubeconfig.variable("KUBECONFIG") != nil
        // Only Martlet's commands fall back on the folder's file.
        if current.contextFile == ".martlet/kubeconfig", !isListed { return }
        let command: String =
            isOwnFile
            ? "export KUBECONFIG=\(Hints.quoted(directory.kubeconfigPath))"
            : Hints.current.martlet("kubeconfig --merge")
        let advice: String = isOwnFile || canMerge ? "; for this cluster, run `\(command)`" : ""
        note(
            "note: kubectl still points to the context \(current.contextName) at"
                + " \(current.server.authority)\(advice)")
    }

    /// The flag that chooses this cluster from any folder.
    static func flag(for directory: DataDirectory) -> String {
        NamedCluster(at: directory).map { "--name \($0.name)" }
            ?? "--data-dir \(Hints.quoted(directory.path))"
    }

    private static func note(_ text: String) { say(ChangeText.printable(text), to: STDERR_FILENO) }
}
