package import Host
import Migrations
import Supervisor

/// What the files of a data directory held when they were loaded.
///
/// A process loads them once, and hands this value down. Each property throws if its file was
/// unreadable, so a damaged file stops only what needs it.
package struct StoredHost: Sendable {
    package let directory: DataDirectory
    /// Whether this user sees a `cluster.json`, readable or not.
    package var hasLayout: Bool = false
    package var isJoined: Bool = false
    package var isIsolated: Bool = false
    package var hasSecretsKey: Bool = false
    package var hasKubeconfig: Bool = false
    /// Whether the settings are still in the files of an earlier release.
    package var hasOldFiles: Bool = false

    package var layoutFile: StateFile<ClusterLayout> = .absent
    package var hostFile: StateFile<HostFile> = .absent

    /// A directory that holds nothing.
    package init(empty directory: DataDirectory) { self.directory = directory }

    /// Also throws if there is no cluster.
    package var layout: ClusterLayout {
        get throws(HostError) { try directory.layout(in: layoutFile) }
    }

    package var file: HostFile {
        get throws(HostError) { try hostFile.get() ?? HostFile() }
    }

    /// Nil for a local cluster.
    package var joined: HostSettings? {
        get throws(HostError) { try file.member }
    }

    package var network: NetworkSettings {
        get throws(HostError) { try file.network ?? NetworkSettings() }
    }

    package var runtime: RuntimeSettings {
        get throws(HostError) { try file.runtime ?? RuntimeSettings() }
    }

    package var backups: BackupSettings {
        get throws(HostError) { try file.backups ?? BackupSettings() }
    }

    package var remembered: RememberedFlags {
        get throws(HostError) { try file.settings ?? RememberedFlags() }
    }

    /// Whether a start has chosen the address ranges.
    package var hasNetwork: Bool { (try? file)?.network != nil }

    /// Whether a store is here that has never been a Kubernetes cluster. A cluster that last ran
    /// with `--store-only` still has its kubeconfig or its address ranges.
    package func holdsOnlyAStore() throws(HostError) -> Bool {
        guard hasLayout, try layout.isStoreOnly else { return false }
        return !hasKubeconfig && !hasNetwork
    }

    /// Throws if this is the directory of one host of several.
    package func requireNoJoinedHost() throws(HostError) {
        guard try joined != nil else { return }
        throw HostError("\(directory.path) belongs to one host of several", remedy: .startHost)
    }
}

extension DataDirectory {
    /// Marks a cluster that runs in namespaces of its own.
    package var isolationMarkPath: String { path + "/namespaces/isolated.json" }

    package var secretsKeyPath: String { pkiPath + "/secrets.keys" }

    /// Reads the layout and the settings, also those of an earlier release.
    package func load() -> StoredHost {
        var stored = StoredHost(empty: self)
        (stored.hasLayout, stored.isJoined) = (hasLayout, isJoinedHost)
        stored.isIsolated = Files.isListed(isolationMarkPath)
        stored.hasSecretsKey = Files.mayExist(secretsKeyPath)
        stored.hasKubeconfig = Files.mayExist(kubeconfigPath)
        stored.layoutFile = layoutFile
        do {
            let (file, old): (HostFile?, OldFiles?) = try readHostFile()
            stored.hostFile = file.map(StateFile.present) ?? .absent
            stored.hasOldFiles = old != nil
            if let layout: ClusterLayout = old?.layout { stored.layoutFile = .present(layout) }
        } catch {
            stored.hostFile = .unreadable(error)
        }
        return stored
    }
}
