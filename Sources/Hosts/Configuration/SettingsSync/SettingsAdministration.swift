import AddressRecords
import Basics
package import ClusterSettings
import Credentials
package import Destinations
import HTTP
import Host
package import HostFiles
import Joining
import Kinds
import Objects
package import Operations
import RemoteStore
import Store
import Views

/// Reads and changes the settings with the store's keys in a server's data directory.
///
/// Whoever sets a backup's repository and password gets all keys of the cluster. So no route of
/// the API leads here, and this needs keys that give as much already.
package final class SettingsAdministration: Sendable {
    private let settings: SettingsStore
    private let hostFiles: StoredHost
    private let layout: ClusterLayout
    private let host: HostSettings?
    private let channel: GRPCChannel

    package init(_ hostFiles: StoredHost) throws {
        let directory: DataDirectory = hostFiles.directory
        let (layout, host) = (try hostFiles.layout, try hostFiles.joined)
        guard host == nil || host?.ownServer != nil else {
            throw HostError(
                "\(directory.path) belongs to an agent or a witness; run this on a server")
        }
        guard !layout.isStoreOnly else {
            throw HostError(
                "\(directory.path) holds a store without Kubernetes, whose settings are its flags")
        }
        (self.hostFiles, self.layout, self.host) = (hostFiles, layout, host)
        let place = layout.externalStore ?? ExternalStore(endpoints: layout.storeEndpoints)
        channel = try place.channel(as: OwnerCertificate.tls(hostFiles))
        settings = SettingsStore(
            store: RemoteStore(
                channel: channel, timeoutMilliseconds: 10_000, patienceMilliseconds: 3_000),
            directory: directory)
    }

    deinit { channel.close() }

    /// Throws if the store does not answer, or its record is damaged or newer.
    package func read() async throws -> StoredSettings { try await settings.read() }

    /// How the backups fare; nil if there is nothing to report.
    package func backupHealth() async throws -> BackupAdministration.Health? {
        var backups = try hostFiles.backups
        backups.values = try await read().values
        return try await BackupAdministration(hostFiles).health(backups, in: settings.store)
    }

    /// The restores and volume moves that are under way, or whose result nobody has fetched.
    package func operations() async throws -> [OperationEntry] {
        try OperationEntry.all(in: try await settings.store.records(under: OperationKeys.prefix))
    }

    /// The release of each witness, by name.
    package func witnessReleases() async throws -> [String: String] {
        try await HostReleases.ofWitnesses(in: settings.store)
    }

    /// Throws unless all servers enforce the same default Pod Security levels.
    package func requireSamePodSecurity() async throws {
        let groups: [[String]] = try await PodSecurityRecords(settings.store).groups()
        guard groups.count > 1 else { return }
        let names: [String] = groups.map { $0.joined(separator: ", ") }
        throw HostError(
            "the default Pod Security level differs between \(names.joined(separator: " and "));"
                + " restart them with the same --admission-control-config-file, or with none")
    }

    /// A line for each server that stays without the API's address.
    package func exceptions(in stored: StoredSettings) async throws -> [String] {
        guard host != nil, stored.values.has(.apiAddress) else { return [] }
        return try await ServerList(settings.store).all()
            .filter { !stored.values(on: $0.name).has(.apiAddress) }
            .map { "\($0.name) does not announce the api-address" }
    }

    /// Commits an edit if the values that it brings into force pass the checks of their flags.
    package func change(
        _ edit: (inout StoredSettings) throws -> Void
    ) async throws -> (old: StoredSettings, new: StoredSettings) {
        try await settings.update(apiPort: host?.apiPort, writePool: write) { stored in
            let old = stored
            try edit(&stored)
            guard stored.history != old.history, let new = stored.history.last?.after else {
                return
            }
            if let value = new[.podNetwork] {
                try PodNetworkSwitch.check(
                    value, on: host, nodes: try await nodes())
            }
            do {
                try await check(new.filter(new.has))
                if new.has(.backupRepository) || new.has(.backupPassword) {
                    try await onThread { [hostFiles, values = stored.values] in
                        try BackupSettings.checkRepository(values, in: hostFiles)
                    }
                }
            } catch let error as HostError {
                throw HostError(String(error.message.trimmingPrefix("--")))
            }
        }
    }

    private func check(_ new: SettingValues) async throws {
        for setting in new.settings {
            _ = try setting.normalized(new.text(setting))
            if setting.isAddress, host == nil {
                throw HostError("\(setting.rawValue) is for a cluster made with --cluster-init")
            }
            if setting.isForBackups || setting == .historyRetention, layout.externalStore != nil {
                throw HostError("\(setting.rawValue) does not apply to an external etcd")
            }
        }
        guard new.settings.contains(where: \.isAddress) else { return }
        var options = HostOptions(role: .server)
        options.addressPool = try new[.addressPool].map { try AddressPool(parsing: $0) }
        if let address = IPAddress(new.text(.apiAddress)) {
            guard try await settings.store.record(AddressLease.Scope.pool.key(of: address)) == nil
            else { throw HostError("api-address \(address) is in use: a Service has it") }
            options.apiAddress = address
        }
        let nodes = try await nodesByAddress()
        try await onThread { [hostFiles, options] in
            let setup = try Enrollment(hostFiles, options, runtime: hostFiles.runtime.kind)
            try setup.checkMovingAddresses(nodes: nodes)
            try setup.checkChangedAPIAddress()
        }
    }

    private func nodes() async throws -> [CoreV1.Node] {
        try await settings.store.records(under: ResourceKind.node.prefix().start)
            .map { CoreV1.Node(try Object.decode($0, as: .node)) }
    }

    private func nodesByAddress() async throws -> [IPAddress: String] {
        var names: [IPAddress: String] = [:]
        for node in try await nodes() {
            for address in node.status.addresses.compactMap({ IPAddress($0.address) }) {
                names[address] = node.metadata.name
            }
        }
        return names
    }

    @Sendable private func write(_ pool: AddressPool?) async throws {
        let client = try await AdminClient(hostFiles, user: "kubernetes-admin")
        defer { client.connection.close() }
        let path = "/api/v1/namespaces/\(AddressPool.namespace)/configmaps/\(AddressPool.name)"
        if let pool {
            _ = try await client.call(
                "PATCH", path + "?fieldManager=martlet-config&force=true",
                type: "application/apply-patch+yaml", body: pool.configMap)
        } else {
            _ = try await client.call("DELETE", path)
        }
    }
}
