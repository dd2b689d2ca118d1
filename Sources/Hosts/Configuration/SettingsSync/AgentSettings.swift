import Basics
import ClusterSettings
import Credentials
import Host
package import HostFiles
package import Logging
package import Store

/// A node agent's side of the cluster's settings.
package struct AgentSettings: Sendable {
    private let hostFiles: StoredHost
    private var directory: DataDirectory { hostFiles.directory }
    private let host: HostSettings?
    /// The agent's own flags, which win on its node.
    private let own: SettingValues

    /// Beside a server, a supervised agent's flags are that server's, and so not its own.
    package init(
        _ hostFiles: StoredHost, _ host: HostSettings?, flags: KubernetesOptions,
        isSupervised: Bool
    ) {
        (self.hostFiles, self.host) = (hostFiles, host)
        own = host?.identity.role == .agent || !isSupervised ? flags.retention : [:]
    }

    /// While the cluster's setting is not known, nothing leaves the trash for its age.
    package var initialTrashSeconds: UInt64 { own.isEmpty ? .max : own.trashSeconds }

    /// Follows the store until the task is cancelled.
    package func follow(
        _ store: any Store, log: Logger,
        setTrash: (_ seconds: UInt64, _ followsHistory: Bool) -> Void
    ) async {
        await store.follow(StoredSettings.hostsKey) { records in
            guard let record = records.first else { return }
            do {
                let stored = try SettingsStore.decode(record)
                if own.isEmpty {
                    let values: SettingValues = try values(in: stored)
                    setTrash(values.trashSeconds, values.text(.volumeTrashRetention).isEmpty)
                }
                await keepCopy(of: stored.values, log: log)
            } catch {
                log.warning("settings: \(error)")
            }
        }
    }

    /// Tries until the disk takes it, because the pod network changes only then.
    private func keepCopy(of values: SettingValues, log: Logger) async {
        guard host?.identity.role == .agent else { return }
        repeat {
            do {
                return try await onThread {
                    try directory.updateHost { host in
                        host.follow(values)
                        // The network process keeps Services from taking this address.
                        host.apiAddress = IPAddress(values.text(.apiAddress))
                    }
                }
            } catch {
                log.warning("settings: \(error)")
            }
        } while (try? await Task.sleep(for: .seconds(10))) != nil
    }

    private func values(in stored: StoredSettings) throws -> SettingValues {
        var stored = stored
        if host?.identity.role == .agent {
            // A server of release 0.7 may have written the record.
            stored.convert(at: .now())
        } else {
            // The server may not have written its flags yet.
            stored.take(try hostFiles.file.clusterSettings ?? SettingFlags(), of: host)
        }
        return stored.values
    }
}
