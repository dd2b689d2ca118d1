import Admission
public import Basics
import Documents
import Host
import HostState
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store
import Views

/// Where the cluster's own Services lead, and which pod ranges the local nodes have.
public struct SystemNetwork: Sendable {
    /// An API server on the host of the Node with this name.
    public typealias Server = (node: String, address: IPAddress, port: Int)

    public var hostAddress: IPAddress
    public var apiPort: Int
    /// The cluster IP of `kube-system/kube-dns`; nil when cluster DNS is off.
    public var dnsServiceAddress: IPAddress?
    /// By node, one for each family.
    public var podRanges: [String: [IPNetwork]] = [:]
    /// Lists the servers, where other hosts can reach them.
    public var servers: (@Sendable () async throws -> [Server])?

    public init(hostAddress: IPAddress, apiPort: Int) {
        self.hostAddress = hostAddress
        self.apiPort = apiPort
    }
}

extension APIServer {
    /// Keeps the `kubernetes` Service, its endpoints and its range until the task is cancelled.
    /// `kubectl delete all --all` removes them, and pods need them to reach the API.
    public func maintainAPIService() async {
        guard let network = options.network else { return }
        let bootstrap = Bootstrap(
            service: service, apiPort: options.port, network: network)
        while await Pulse.deadlines.nextBeat(ofMilliseconds: 5_000) {
            // A failure means that the store is unavailable or another server was faster.
            let objects = NetworkBootstrap(bootstrap: bootstrap, network: network)
            try? await objects.publishAPI()
            try? await objects.publishServiceRange()
        }
    }
}

/// Makes the stored objects agree with the network, also when no controller runs.
///
/// They differ after an upgrade, after a restore into another directory, and when a port or the
/// pod range has changed. Some of the fields are immutable for everyone else.
struct NetworkBootstrap: Sendable {
    private static let managedBy: String = "app.kubernetes.io/managed-by"

    let bootstrap: Bootstrap
    let network: SystemNetwork

    func run(apiAddress: String) async throws(APIError) {
        for (name, ranges) in network.podRanges {
            guard let old = try await read(.node, "", name) else { continue }
            var node = CoreV1.Node(old)
            node.spec.podCIDR = ranges.first?.description ?? ""
            node.spec.podCIDRs = ranges.map(\.description)
            try await replace(old, with: node.json)
        }
        if let old = try await read(.service, "default", "kubernetes"),
            CoreV1.Service(old).spec.clusterIP != apiAddress
        {
            try await replace(old, with: nil)
        }
        try await publishAPI()
        try await publishDNS()
        // It only informs clients, so a refusal must not keep the server from starting.
        try? await publishServiceRange()
    }

    func publishServiceRange() async throws(APIError) {
        let ranges: [JSON] = bootstrap.service.allocator.ranges.map { .string($0.description) }
        let spec: JSON = ["cidrs": .array(ranges)]
        try await ensure(
            .serviceCIDR, "", "kubernetes", labels: ["provider": "kubernetes"], ["spec": spec])
    }

    func publishAPI() async throws(APIError) {
        try await bootstrap.ensureAPIService()
        let (addresses, port) = try await apiEndpoints() ?? ([network.hostAddress], network.apiPort)
        try await publish("default", "kubernetes", [Self.port("https", "TCP", port)], at: addresses)
    }

    /// The servers whose hosts are up. Nil where the Service must name the hosts' relay instead:
    /// an old host follows the endpoints, and would lose the relay's failover.
    private func apiEndpoints() async throws(APIError) -> ([IPAddress], Int)? {
        guard let list = network.servers else { return nil }
        let servers: [SystemNetwork.Server]
        do {
            servers = try await list()
        } catch {
            throw .internalError("cannot list the servers: \(error)")
        }
        var live: [SystemNetwork.Server] = []
        for server in servers {
            let node: Object? = try await read(.node, "", server.node)
            let isSilent: Bool? = node.map { CoreV1.Node($0) }?.status.conditions.contains {
                $0.type == "Ready" && $0.status == "Unknown"
            }
            if isSilent != true { live.append(server) }
        }
        if live.isEmpty { live = servers }
        // A slice has one port.
        guard let port = live.map(\.port).min() else { return nil }
        return (Set(live.filter { $0.port == port }.map(\.address)).sorted(), port)
    }

    private func publishDNS() async throws(APIError) {
        let (namespace, name): (String, String) = ("kube-system", "kube-dns")
        let address: String? = network.dnsServiceAddress?.description
        if let old = try await read(.service, namespace, name) {
            guard old.label(Self.managedBy) == "martlet" else { return }
            if CoreV1.Service(old).spec.clusterIP != address {
                for kind: ResourceKind in [.endpointSlice, .endpoints] {
                    guard let stale = try await read(kind, namespace, name) else { continue }
                    try await replace(stale, with: nil)
                }
                try await replace(old, with: nil)
            }
        }
        guard let address else { return }
        let ports: [JSON] = [Self.port("dns", "UDP", 53), Self.port("dns-tcp", "TCP", 53)]
        var service = CoreV1.Service()
        service.metadata.name = name
        service.metadata.labels = ["k8s-app": name, Self.managedBy: "martlet"]
        service.spec.clusterIP = address
        service.spec.ports = ports.map { CoreV1.ServicePort($0) }
        do {
            try await bootstrap.ensure(.service, namespace: namespace, name: name, service.json)
        } catch {
            // An older Service holds the address, or a quota forbids this one. Pods do not need it.
            if error.reason == "Invalid" || error.reason == "Forbidden" { return }
            throw error
        }
        try await publish(namespace, name, ports, at: [network.hostAddress])
    }

    /// Points a Service at these addresses.
    private func publish(
        _ namespace: String, _ name: String, _ ports: [JSON], at addresses: [IPAddress]
    ) async throws(APIError) {
        let texts: [JSON] = addresses.map { .string($0.description) }
        let subset: JSON = ["addresses": .array(texts.map { ["ip": $0] }), "ports": .array(ports)]
        try await ensure(
            .endpoints, namespace, name,
            labels: ["endpointslice.kubernetes.io/skip-mirror": "true"],
            ["subsets": [subset]])
        let endpoints: [JSON] = texts.map { ["addresses": [$0], "conditions": ["ready": true]] }
        try await ensure(
            .endpointSlice, namespace, name, labels: ["kubernetes.io/service-name": .string(name)],
            ["addressType": "IPv4", "endpoints": .array(endpoints), "ports": .array(ports)])
    }

    private func ensure(
        _ kind: ResourceKind, _ namespace: String, _ name: String, labels: JSON, _ content: JSON
    ) async throws(APIError) {
        let old: Object? = try await read(kind, namespace, name)
        var json: JSON = old?.json ?? ["metadata": ["name": .string(name), "labels": labels]]
        for member in content.objectValue ?? JSONObject() { json[member.key] = member.value }
        if let old { return try await replace(old, with: json) }
        try await bootstrap.ensure(kind, namespace: namespace, name: name, json)
    }

    private func read(
        _ kind: ResourceKind, _ namespace: String, _ name: String
    ) async throws(APIError) -> Object? {
        try await bootstrap.service.read(kind, namespace: namespace, name: name)?.object()
    }

    /// Nil deletes the object. After a conflict the caller runs the whole bootstrap again.
    private func replace(_ old: Object, with json: JSON?) async throws(APIError) {
        guard json != old.json else { return }
        let pipeline: WritePipeline = bootstrap.service.pipeline
        let session = AdmissionSession(cache: pipeline.cache, freshness: .local)
        var options: WriteOptions = .apiServer
        options.overridesImmutableFields = true
        let write: AdmittedWrite = try await pipeline.admit(
            json.map { .replace(old, with: $0) } ?? .delete(old, .remove), options, session,
            now: .now())
        guard write.mutation != nil else { return }
        guard case .committed = try await pipeline.commit(staged: [write], options, session) else {
            throw .internalError("\(old.kind.kind) \(old.name) was changed by another writer")
        }
    }

    private static func port(_ name: String, _ transport: String, _ number: Int) -> JSON {
        ["name": .string(name), "protocol": .string(transport), "port": .integer(Int64(number))]
    }
}
