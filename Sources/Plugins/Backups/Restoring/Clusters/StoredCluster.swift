import AddressRecords
import Basics
import ClusterSettings
import Credentials
import Destinations
import Documents
import Host
package import HostFiles
import Keyspace
import KeyspaceInspection
import Kinds
import Objects
import ReplicaCore
import Store
import Supervisor
import Tokens
import Views
import VolumeCopies

/// What the objects in a restored store tell about the data directory that they came from.
package struct StoredCluster {
    /// `containerRuntimeVersion` by node name.
    private var runtimes: [String: String] = [:]
    private var serviceRange: IPNetwork?
    private var ipv6ServiceRange: IPNetwork?
    /// The lowest IPv6 range of a node.
    private var ipv6PodRange: IPNetwork?
    private var hasSealedSecrets: Bool = false
    /// The users of the grants that have not expired.
    private var grantees: Set<String> = []
    /// The names of joined hosts, by id.
    private var hosts: [String: String] = [:]
    private var revokedHosts: Set<String> = []
    private var volumes: [LocalVolume] = []
    private(set) var isKubernetes: Bool = false
    /// The IPv4 ranges of the nodes.
    private(set) var podRanges: [IPNetwork] = []
    private(set) var servers: [ServerAddress] = []
    private(set) var pool: AddressPool?
    /// Nil in a store of release 0.4 or earlier.
    private(set) var settings: StoredSettings?
    private(set) var claims = ClaimInventory(claims: [], volumes: [])

    /// - Parameter keyspace: the folder of one that is not open.
    init(keyspace: String) throws {
        let inspector = try KeyspaceInspector(directory: keyspace)
        func each(_ kind: ResourceKind, _ visit: (StoredValue) -> Void) throws {
            _ = try inspector.values(kind.prefix(), revision: 0) { found in
                if let stored = try? StoredValue(found.value) { visit(stored) }
            }.get()
        }
        try each(.namespace) { _ in isKubernetes = true }
        try each(.secret) { if $0.isSealed { hasSealedSecrets = true } }
        try each(.clusterRole) { stored in
            guard let json = try? stored.decode(),
                let grant = AccessGrant(record: Object(kind: .clusterRole, json: json))
            else { return }
            if grant.expiry > .now() { grantees.insert(grant.user) }
        }
        try each(.persistentVolume) { stored in
            if let volume = (try? stored.decode()).flatMap(LocalVolume.init) {
                volumes.append(volume)
            }
        }
        claims = try ClaimInventory { range in
            var values: [KeyValue] = []
            _ = try inspector.values(range, revision: 0) { values.append($0) }.get()
            return values
        }
        try each(.node) { stored in
            guard let json = try? stored.decode(),
                let name = json.path("metadata", "name")?.stringValue
            else { return }
            runtimes[name] =
                json.path("status", "nodeInfo", "containerRuntimeVersion")?.stringValue ?? ""
            if let range = IPNetwork(CoreV1.Node(json).spec.podCIDR) { podRanges.append(range) }
            let second: JSON? = json.path("spec", "podCIDRs")?.elements.dropFirst().first
            let found: [IPNetwork?] = [ipv6PodRange, IPNetwork(second?.stringValue ?? "")]
            ipv6PodRange = found.compactMap { $0 }.min { $0.base < $1.base }
        }
        try each(.serviceCIDR) { stored in
            guard let json = try? stored.decode(), json.path("metadata", "name") == "kubernetes"
            else { return }
            let ranges: [JSON] = json.path("spec", "cidrs")?.elements ?? []
            serviceRange = ranges.first?.stringValue.flatMap(NetworkOptions.serviceRange)
            ipv6ServiceRange = ranges.last?.stringValue.flatMap(IPv6Ranges.serviceRange)
        }
        if isKubernetes { try readAddressesAndSettings(inspector) }
    }

    /// A value that cannot be decoded is one that no server would use.
    private mutating func readAddressesAndSettings(_ inspector: KeyspaceInspector) throws {
        func each(_ range: KeyRange, _ visit: (KeyValue) -> Void) throws {
            _ = try inspector.values(range, revision: 0, visit).get()
        }
        try each(.prefix(ServerList.prefix)) { servers += ServerList.decode([$0]) }
        try each(.prefix(HostKeys.namePrefix)) {
            hosts[String(decoding: $0.value, as: UTF8.self)] = String(
                decoding: $0.key.dropFirst(HostKeys.namePrefix.count), as: UTF8.self)
        }
        try each(.prefix(HostKeys.revokedPrefix)) {
            revokedHosts.insert(RemovedHosts.id(in: $0.key))
        }
        try each(.key(StoredSettings.key)) { settings = try? JoinCoding.decode($0.value) }
        let poolKey: Bytes = ResourceKind.configMap.key(
            namespace: AddressPool.namespace, name: AddressPool.name)
        try each(.key(poolKey)) { pool = try? AddressPool(configMap: Object.decode($0)) }
    }

    /// Completes a directory whose replicas were just seeded from a snapshot; returns notes.
    package static func adopt(seeded directory: DataDirectory) throws -> [String] {
        let stored = try StoredCluster(
            keyspace: ReplicaDirectory(directory.replicaPath(1)).keyspace)
        var layout: ClusterLayout = try directory.load().layout
        layout.isStoreOnly = !stored.isKubernetes
        if let count = layout.isStoreOnly ? 0 : stored.localNodeCount {
            layout.nodes = ClusterLayout.nodeNames(count: count)
        }
        try directory.write(layout)
        return try stored.complete(directory)
    }

    /// N, for a name `node-N` that `martlet up` gives.
    static func localNumber(ofNode name: String) -> Int? {
        (1...64).first { name == "node-\($0)" }
    }

    /// Says whose access ends with the old cluster id.
    var accessNotes: [String] {
        guard !grantees.isEmpty else { return [] }
        let names: String = grantees.sorted().prefix(10).joined(separator: ", ")
        return [
            "the kubeconfigs of \(counted(grantees.count, "user")) no longer work (\(names)),"
                + " because a revocation may have been lost; see `martlet access list`, and grant"
                + " them again unless they were revoked"
        ]
    }

    /// Says which of the other hosts' certificates the restored cluster accepts.
    func notesOnHosts(besides own: String?) -> [String] {
        func names(areRevoked: Bool) -> String {
            hosts.filter { $0.key != own && revokedHosts.contains($0.key) == areRevoked }.values
                .sorted().joined(separator: ", ")
        }
        let (admitted, removed): (String, String) = (
            names(areRevoked: false), names(areRevoked: true)
        )
        return (admitted.isEmpty ? [] : ["these hosts are admitted again: \(admitted)"])
            + (removed.isEmpty
                ? [] : ["these hosts were removed since, and stay locked out: \(removed)"])
    }

    var nodeNames: [String] { Array(runtimes.keys) }

    var localNodeCount: Int? { runtimes.keys.compactMap(Self.localNumber).max() }

    /// Writes the settings that the directory lacks and the objects tell. Returns notes on those,
    /// and on what is still missing.
    func complete(_ directory: DataDirectory) throws -> [String] {
        guard isKubernetes else { return [] }
        let own: String? = try directory.load().joined?.identity.name
        var notes: [String] = try adoptRuntime(directory, own: own) + accessNotes
        if let serviceRange, !directory.load().hasNetwork, own == nil {
            var network = NetworkSettings()
            network.serviceRange = serviceRange
            if let service = ipv6ServiceRange, let node = ipv6PodRange,
                let cluster = IPv6Ranges.clusterRange("\(node.base)/56")
            {
                network.ipv6 = IPv6Ranges(service: service, cluster: cluster)
            }
            try directory.updateSettings { $0.network = network }
        }
        var lacks: [String] = [
            ("api-ca.key", "the CAs (old kubeconfigs stop working)"),
            ("service-account.key", "pki/service-account.key (old tokens are invalid)"),
        ].filter { !Files.exists("\(directory.pkiPath)/\($0.0)") }.map(\.1)
        if hasSealedSecrets, !SharedKeys(directory).hasSecretsKey {
            lacks.append("pki/secrets.keys (no server starts until you put it back)")
        }
        if !lacks.isEmpty { notes.append("a snapshot lacks " + lacks.joined(separator: ", ")) }
        let absent: [LocalVolume] = volumes.filter { volume in
            (own ?? volume.node) == volume.node
                && !Files.exists("\(directory.storagePath(volume.node))/\(volume.name)")
        }
        let missing: [String] = absent.map(\.claim).sorted()
        if !missing.isEmpty {
            notes.append(
                "the data of \(counted(missing.count, "local volume")) is missing"
                    + " (\(missing.prefix(10).joined(separator: ", "))); copy the old contents of"
                    + " \(own == nil ? "node-N" : "node")/storage to the same place in the new"
                    + " data directory with `cp -a`")
        }
        return notes
    }

    /// Gives a directory without a runtime that of the stored nodes. Returns notes.
    func adoptRuntime(_ directory: DataDirectory, own: String?) throws -> [String] {
        guard try directory.load().file.runtime == nil else { return [] }
        var known: [String: String] = runtimes.filter { !$0.value.isEmpty }
        let real: [String: String] = known.filter { !$0.value.hasPrefix("simulated:") }
        if own != nil || !real.isEmpty { known = real }
        let version: String? = own.flatMap { known[$0] } ?? known.min { $0.key < $1.key }?.value
        guard version != nil || own != nil else { return [] }
        let kinds: [Substring: RuntimeSettings.Kind] = [
            "martlet": .process, "simulated": .simulated, "containerd": .containerd,
        ]
        let settings = RuntimeSettings(
            kind: kinds[version?.prefix { $0 != ":" } ?? "containerd"] ?? .cri)
        try directory.updateSettings { $0.runtime = settings }
        guard settings.kind == .cri || settings.kind == .containerd else { return [] }
        return [
            settings.kind == .cri
                ? "the nodes ran on another runtime: pass --runtime cri and"
                    + " --container-runtime-endpoint"
                : "the runtime is containerd; registry mirrors and a runtime socket of your own"
                    + " are not restored"
        ]
    }
}
