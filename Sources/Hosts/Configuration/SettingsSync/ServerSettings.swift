import AddressRecords
package import Basics
import ClusterSettings
import Credentials
import Destinations
import Documents
import Host
package import HostFiles
import Kinds
package import Logging
import Objects
package import Pipeline
import PluginParameters
package import Store
package import Supervisor

/// A server's side of the cluster's settings: writes its changed flags, follows the store, and
/// keeps the last-known copy in the data directory.
package final class ServerSettings: Sendable {
    private let directory: DataDirectory
    private let host: HostSettings?
    private let flags: SettingFlags
    private let initialBackups: BackupSettings
    private let settings: SettingsStore
    private let log: Logger
    private let link: SupervisorLink?
    /// Nil until the store's record has been read.
    private let current: Locked<SettingValues?> = Locked(nil)

    /// Without a supervisor at `link`, the process notes its own flags.
    package init(
        _ hostFiles: StoredHost, store: any Store, _ kubernetes: KubernetesOptions, log: Logger,
        link: SupervisorLink?
    ) async throws {
        (self.directory, self.log, self.link) = (hostFiles.directory, log, link)
        flags = try await onThread {
            if link != nil, let saved = try hostFiles.file.clusterSettings { return saved }
            let options = HostOptions(kubernetes)
            let start = try SettingsAtStart(hostFiles, options)
            if try !options.settings().isEmpty {
                try hostFiles.directory.updateSettings(start.record)
            }
            return start.flags
        }
        host = try hostFiles.joined
        initialBackups = try hostFiles.backups
        settings = SettingsStore(store: store, directory: hostFiles.directory)
    }

    package var backups: BackupSettings {
        var backups = initialBackups
        if let values = current.withLock({ $0 }) { backups.values = values }
        return backups
    }

    package var apiAddress: IPAddress? {
        guard host != nil, let values = current.withLock({ $0 }) else { return host?.apiAddress }
        return IPAddress(values.text(.apiAddress))
    }

    /// Without end while the setting is not known.
    package var historySeconds: UInt64 { current.withLock { $0 }?.historySeconds ?? .max }

    /// Makes one attempt to get in step with the store, because a full disk must not hold up the
    /// start. Names each flag of this start that the cluster's setting overrules.
    package func begin(_ pipeline: WritePipeline) async {
        _ = await synchronize(pipeline)
        guard let values = current.withLock({ $0 }) else { return }
        if let text = values.sealedNote {
            log.warning(text)
            link?.send(.notice("note: " + text))
        }
        for setting in flags.overruled(by: values) {
            let text =
                "the cluster's \(setting.rawValue) is \(setting.shown(in: values)):"
                + " --\(setting.rawValue) counts only when it changes; see `martlet config get`"
            log.info(text)
            link?.send(.notice("note: " + text))
        }
    }

    /// Follows the store until the task is cancelled, and calls `onChange` after each change.
    package func run(_ pipeline: WritePipeline, onChange: () -> Void) async {
        await settings.store.follow(StoredSettings.key) { _ in
            var attempts = 0
            repeat {
                let failure = await synchronize(pipeline)
                onChange()
                guard let failure else { return }
                // One failure is usual, at an election or while another server writes the copy.
                if attempts % 300 == 1 { log.warning("settings: \(failure)") }
                attempts += 1
            } while (try? await Task.sleep(for: .seconds(1))) != nil
        }
    }

    /// Returns what has failed. The flags hold on this server even while they cannot be written.
    private func synchronize(_ pipeline: WritePipeline) async -> String? {
        do {
            var replaced: [StoredSettings.Change] = []
            try await settings.update(
                apiPort: host?.apiPort, writePool: { try await Self.write($0, through: pipeline) },
                { stored in
                    // It always has a value, so that no default can end the encryption.
                    if !stored.values.has(.podNetwork) {
                        stored.values[.podNetwork] = host?.podNetwork.rawValue
                    }
                    replaced = stored.take(flags, of: host)
                    let values: SettingValues = stored.values(on: StoredSettings.name(of: host))
                    current.withLock { $0 = values }
                })
            for text in replaced.map(\.replacementNote) {
                log.warning(text)
                link?.send(.notice("note: " + text))
            }
            try await onThread { try self.saveCopy() }
            return nil
        } catch {
            return HostError(wrapping: error).message
        }
    }

    private func saveCopy() throws {
        let wanted: IPAddress? = apiAddress
        var former: IPAddress? = wanted
        try directory.updateHost { host in
            host.follow(current.withLock { $0 } ?? [:])
            former = exchange(&host.apiAddress, with: wanted)
        }
        do { if former != wanted { try directory.issueCertificates() } } catch {
            // So that the next attempt issues the certificate and the kubeconfig again.
            try directory.updateHost { $0.apiAddress = former }
            throw error
        }
        try directory.updateSettings { file in
            if file.backups != nil || backups.isGiven { file.backups = backups }
        }
    }

    /// No flag removes the pool.
    private static func write(_ pool: AddressPool?, through pipeline: WritePipeline) async throws {
        guard let pool else { return }
        let options = WriteOptions.server("martlet-join", fieldManager: "martlet-join")
        do {
            _ = try await pipeline.create(
                .configMap, pool.configMap, namespace: AddressPool.namespace, options)
        } catch {
            guard error.code == 409 else { throw error }
            _ = try await pipeline.update(
                .configMap, namespace: AddressPool.namespace, name: AddressPool.name,
                subresource: .none, options
            ) { (object: Object) throws(APIError) -> JSON in
                var json = object.json
                json["data"] = pool.configMap["data"]
                return json
            }
        }
    }
}
