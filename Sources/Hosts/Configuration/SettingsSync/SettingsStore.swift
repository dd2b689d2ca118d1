import AddressRecords
import Basics
import ClusterSettings
import Credentials
import Destinations
import Host
import HostFiles
import Kinds
import Objects
import Store
import Views

/// Reads and writes a cluster's settings. To its callers, the pool's ConfigMap is one of them.
struct SettingsStore: Sendable {
    /// Writes the pool's ConfigMap, or with nil deletes it.
    typealias PoolWriter = @Sendable (AddressPool?) async throws -> Void

    /// Far below what any store takes in one request. The history gives way.
    private static let bytesMax: Int = 256 << 10

    let store: any Store
    /// Has the keys that seal the secret settings.
    let directory: DataDirectory

    /// Throws if the record is damaged or newer. A cluster without one has the defaults.
    func read() async throws -> StoredSettings {
        var settings = try await seal().opening(Self.decode(store.record(StoredSettings.key)))
        settings.values[.addressPool] = try await pool()
        return settings
    }

    /// Commits what `edit` makes of the current settings. It runs again after a concurrent write.
    ///
    /// - Parameter apiPort: this server's. Clients use one port at the API's address, so a server
    ///   with another port stays without that address.
    @discardableResult
    func update(
        apiPort: UInt16?, writePool: PoolWriter, _ edit: (inout StoredSettings) async throws -> Void
    ) async throws -> (old: StoredSettings, new: StoredSettings) {
        let (pool, seal) = (try await pool(), try await seal())
        for _ in 1...20 {
            let record = try await store.record(StoredSettings.key)
            var old = seal.opening(try Self.decode(record))
            old.values[.addressPool] = pool
            var new = old
            try await edit(&new)
            if new.history != old.history, new.history.last?.after.has(.apiAddress) == true {
                for server in try await ServerList(store).all() where server.port != apiPort {
                    new.withholdAPIAddress(from: server.name)
                }
            }
            let shared = try JoinCoding.encode(new.forHosts)
            var mutations: [CommitRequest.Mutation] = []
            if try await store.record(StoredSettings.hostsKey)?.value != shared {
                mutations.append(.put(key: StoredSettings.hostsKey, value: shared, lease: 0))
            }
            guard new != old || !mutations.isEmpty else { return (old, new) }
            // First, so that a flag never counts as written without its pool.
            if new.values[.addressPool] != pool {
                try await writePool(new.values[.addressPool].map { try AddressPool(parsing: $0) })
            }
            let value = try Self.encode(seal.sealing(new))
            let request = CommitRequest(
                guards: [.modRevision(key: StoredSettings.key, equals: record?.modRevision ?? 0)],
                mutations: mutations
                    + [.put(key: StoredSettings.key, value: value, lease: 0)])
            if case .committed = try await store.commit(request) { return (old, new) }
        }
        throw HostError("others keep changing the settings; try again")
    }

    private func seal() async throws -> SettingsSeal {
        try await onThread { try SettingsSeal(directory) }
    }

    static func decode(_ record: KeyValue?) throws -> StoredSettings {
        try record.map { try StoredSettings.decode($0.value, from: $0.key.readable) }
            ?? StoredSettings()
    }

    private static func encode(_ settings: StoredSettings) throws -> Bytes {
        var settings = settings
        settings.values[.addressPool] = nil
        while true {
            let bytes = try JoinCoding.encode(settings)
            guard bytes.count > bytesMax, settings.history.count > 1 else { return bytes }
            settings.history.removeFirst()
        }
    }

    /// The text of a ConfigMap that is no valid pool is returned as it is.
    private func pool() async throws -> String? {
        let key = ResourceKind.configMap.key(
            namespace: AddressPool.namespace, name: AddressPool.name)
        guard let found = try await store.record(key),
            let text = CoreV1.ConfigMap(try Object.decode(found, as: .configMap)).data["ranges"]
        else { return nil }
        return (try? AddressPool(parsing: text))?.description ?? String(text.prefix(1_024))
    }
}
