import Documents
import Glibc
import Host
import HostFiles
import Kubeconfigs
import Supervisor

extension Kubeconfig {
    /// The calling user's current context; nil if there is none that can be read.
    static var current: Kubeconfig? {
        guard variable("KUBECONFIG") != nil else { return ofHome }
        return try? Kubeconfig(path: nil, context: nil, warns: false)
    }

    /// As `current`, if `KUBECONFIG` were not set.
    static var ofHome: Kubeconfig? {
        try? Kubeconfig(path: CallingUser.home() + "/.kube/config", context: nil, warns: false)
    }

    /// False if `~/.kube/config` is absent or has no current context. A file that cannot be read
    /// may have one, so it must not lead to another cluster.
    static var mayHaveHomeContext: Bool {
        guard let file: JSON = try? UserKubeconfig.read(homePath) else { return true }
        return KubeconfigFile(file, path: homePath).currentContext != nil
    }

    /// Throws if a file that may hold the current context cannot be read. The host's own
    /// kubeconfig leads to the host in any case.
    static func requireReadable() throws(HostError) {
        let listed: [String]? = variable("KUBECONFIG")?.split(separator: ":").map(String.init)
        let ofHost: String = DataDirectory(DataDirectory.hostDefault).kubeconfigPath
        let usual: [String] = (try? [CallingUser.home() + "/.kube/config"]) ?? []
        for path in listed ?? usual where path != ofHost {
            _ = try UserKubeconfig.read(path)
        }
    }

    /// As `dataDirectory`, but nil if this process is root's and the cluster is not: root would
    /// leave files there that the cluster's owner cannot change.
    var usableDirectory: DataDirectory? {
        guard let directory: DataDirectory = dataDirectory else { return nil }
        var status = stat()
        let isForeign: Bool = unsafe stat(directory.path, &status) == 0 && status.st_uid != 0
        return geteuid() == 0 && isForeign ? nil : directory
    }

    /// Nil for a cluster that is not known on this machine.
    var dataDirectory: DataDirectory? {
        let named = owner.map { DataDirectory($0) } ?? DataDirectory(owningKubeconfig: contextFile)
        if let named { return named.holdsCluster ? named : nil }
        let paths = [DataDirectory.hostDefault] + RunningSupervisor.directories()
        return paths.map { DataDirectory($0) }.first { directory in
            let own = try? Kubeconfig(path: directory.kubeconfigPath, context: nil, warns: false)
            return own.map(namesSameCluster) == true
        }
    }
}

extension DataDirectory {
    /// The path of the administrator's kubeconfig. Throws if the cluster has none.
    func existingKubeconfig() throws(HostError) -> String {
        let isPresent: Bool = Files.exists(kubeconfigPath) || Files.isHidden(kubeconfigPath)
        // A damaged layout must not keep the user from a cluster that runs.
        if isPresent, (try? load().layout)?.isStoreOnly != true { return kubeconfigPath }
        _ = try load().layout
        throw HostError("\(path) has no kubeconfig: it runs no API server")
    }

    /// Nil unless the file is the one that a cluster writes at every start.
    init?(owningKubeconfig path: String) {
        let real = Files.resolved(path) ?? path
        self.init(Files.folder(of: real))
        guard real == kubeconfigPath, hasLayout else { return nil }
    }
}
