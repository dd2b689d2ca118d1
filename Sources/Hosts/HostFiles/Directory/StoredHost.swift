package import ClusterSettings
package import Host

/// What the settings files of a data directory held when they were loaded.
///
/// A process loads them once, and hands this value down. Each property throws if its file was
/// unreadable, so a damaged file stops only what needs it.
package struct StoredHost: Sendable {
    package let directory: DataDirectory
    /// Whether this user sees a `cluster.json`, readable or not.
    package var hasLayout: Bool = false
    /// The same for `host.json`.
    package var isJoined: Bool = false
    package var isIsolated: Bool = false
    package var hasSecretsKey: Bool = false
    package var hasKubeconfig: Bool = false

    package var layoutFile: StateFile<ClusterLayout> = .absent
    package var hostFile: StateFile<HostSettings> = .absent
    package var networkFile: StateFile<NetworkSettings> = .absent
    package var runtimeFile: StateFile<RuntimeSettings> = .absent
    package var backupFile: StateFile<BackupSettings> = .absent
    package var flagsFile: StateFile<RememberedFlags> = .absent
    /// Absent in a directory that has not followed a cluster's settings yet.
    package var settingFlagsFile: StateFile<SettingFlags> = .absent

    /// A directory that holds nothing.
    package init(empty directory: DataDirectory) { self.directory = directory }

    /// Also throws if there is no cluster.
    package var layout: ClusterLayout {
        get throws(HostError) { try directory.layout(in: layoutFile) }
    }

    /// Nil for a local cluster.
    package var joined: HostSettings? {
        get throws(HostError) { try hostFile.get() }
    }

    package var network: NetworkSettings {
        get throws(HostError) { try networkFile.get() ?? NetworkSettings() }
    }

    package var runtime: RuntimeSettings {
        get throws(HostError) { try runtimeFile.get() ?? RuntimeSettings() }
    }

    package var backups: BackupSettings {
        get throws(HostError) { try backupFile.get() ?? BackupSettings() }
    }

    package var remembered: RememberedFlags {
        get throws(HostError) { try flagsFile.advising("delete it").get() ?? RememberedFlags() }
    }

    /// False only if `network.json` is absent.
    package var hasNetwork: Bool {
        if case .absent = networkFile { false } else { true }
    }

    /// Whether a store is here that has never been a Kubernetes cluster. A cluster that last ran
    /// with `--store-only` still has its kubeconfig or its address ranges.
    package func holdsOnlyAStore() throws(HostError) -> Bool {
        guard hasLayout, try layout.isStoreOnly else { return false }
        return !hasKubeconfig && !hasNetwork
    }

    /// Throws if this is the directory of one host of several.
    package func requireNoJoinedHost() throws(HostError) {
        guard try joined != nil else { return }
        throw HostError(
            "\(directory.path) belongs to one host of several: start it with `martlet server`"
                + " or `martlet agent`")
    }
}

extension DataDirectory {
    /// Marks a cluster that runs in namespaces of its own.
    package var isolationMarkPath: String { path + "/namespaces/isolated.json" }
    package var secretsKeyPath: String { pkiPath + "/secrets.keys" }

    /// Reads all settings files.
    package func load() -> StoredHost {
        var stored = StoredHost(empty: self)
        (stored.hasLayout, stored.isJoined) = (hasLayout, isJoinedHost)
        stored.isIsolated = Files.isListed(isolationMarkPath)
        stored.hasSecretsKey = Files.mayExist(secretsKeyPath)
        stored.hasKubeconfig = Files.mayExist(kubeconfigPath)
        (stored.layoutFile, stored.hostFile) = (layoutFile, HostSettings.file(in: self))
        stored.networkFile = NetworkSettings.file(in: self)
        stored.runtimeFile = RuntimeSettings.file(in: self)
        stored.backupFile = BackupSettings.file(in: self)
        stored.flagsFile = RememberedFlags.file(in: self)
        stored.settingFlagsFile = SettingFlags.file(in: self)
        return stored
    }

    /// Changes `host.json` and returns what it then holds. Nil for a local cluster. Several
    /// processes of a host do this, so they take turns, and an unchanged file is not written.
    @discardableResult
    package func updateHost(_ change: (inout HostSettings) throws -> Void) throws -> HostSettings? {
        try FolderLock.replacing(hostPath) {
            guard let old = try HostSettings.file(in: self).get() else { return nil }
            var new: HostSettings = old
            try change(&new)
            if try JoinCoding.encode(new) != JoinCoding.encode(old) { try new.write(to: self) }
            return new
        }
    }
}
