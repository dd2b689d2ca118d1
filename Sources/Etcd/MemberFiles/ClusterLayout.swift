package import Documents
package import Host
package import ReplicaCore

/// What `DATA-DIR/cluster.json` says: who belongs to the cluster, at which addresses and ports.
package struct ClusterLayout: Sendable, Hashable {
    package struct Replica: Sendable, Hashable {
        /// 1-based, as in `replica-1`.
        package var number: Int
        package var memberID: UInt64
        /// IPv4 address that all ports of the replica listen on.
        package var host = Self.loopback
        package var storePort: Int
        package var apiPort: Int
        package var name: String
        package var peerPort: Int
        /// What clients are told, where etcd's flags say it; else it follows from host and port.
        package var clientURLs: [String] = []
        /// Whether the store has removed it. It keeps its place, from which the ports follow.
        package var isRemoved: Bool = false

        package static let loopback = "127.0.0.1"

        /// As `martlet up` lays replicas out.
        package init(
            number: Int, memberID: UInt64, host: String = Self.loopback, storePort: Int,
            apiPort: Int
        ) {
            self.number = number
            self.memberID = memberID
            self.host = host
            self.storePort = storePort
            self.apiPort = apiPort
            name = "replica-\(number)"
            peerPort = storePort + 1
        }
    }

    static let formatVersion: Int64 = 1

    package var clusterID: UInt64
    package var replicas: [Replica]
    package var nodes: [String]
    /// Nodes that have left `nodes`, and whose Node objects and pods are still to be deleted.
    package var departingNodes: [String] = []
    /// By node, the labels that a kind file has last given. They tell which entry is which node.
    package var kindLabels: [String: [String: String]]?
    package var isStoreOnly: Bool
    package var isPlaintext: Bool
    /// Where the state lies, if the servers have no replicas.
    package var externalStore: ExternalStore?
    /// Set once every replica has answered: from then on an empty replica directory has lost
    /// data, and its replica must not vote.
    package var isBootstrapped: Bool
    /// Whether the store began with the contents of another one.
    package var isRestored: Bool = false
    /// Set once a start has written `host.json`: from then on a directory without it has lost it.
    package var hasSettings: Bool = false

    /// A new cluster; `random` makes the ids.
    package static func new(
        _ shape: ClusterShape, random: inout some RandomNumberGenerator
    ) -> ClusterLayout {
        var layout = ClusterLayout(
            clusterID: UInt64.random(in: 1 ... .max, using: &random), replicas: [], nodes: [],
            isStoreOnly: shape.isStoreOnly, isPlaintext: shape.isPlaintext,
            isBootstrapped: false)
        for number in 1...shape.replicaCount {
            layout.replicas.append(
                Replica(
                    number: number, memberID: UInt64.random(in: 1 ... .max, using: &random),
                    storePort: 0, apiPort: 0))
        }
        layout.apply(shape)
        return layout
    }

    /// Takes over what may change between two runs: addresses, ports, nodes and modes.
    package mutating func apply(_ shape: ClusterShape) {
        for index in replicas.indices {
            replicas[index].host = shape.host(index)
            replicas[index].storePort = shape.storePort + 10 * index
            replicas[index].peerPort = replicas[index].storePort + 1
            replicas[index].apiPort = shape.apiPort + index
        }
        let wanted: [String] = shape.nodes
        // A run of the store alone does not ask for any node to go.
        if !shape.isStoreOnly {
            departingNodes = Set(departingNodes + nodes).subtracting(wanted).sorted()
        }
        nodes = wanted
        isStoreOnly = shape.isStoreOnly
        isPlaintext = shape.isPlaintext
        externalStore = shape.externalStore
    }

    /// The names of the nodes on one machine: the first of `kept`, and then the lowest unused ones.
    package static func nodeNames(count: Int, keeping kept: [String] = []) -> [String] {
        let used = Set(kept)
        let unused = (0..<count).map { "node-\($0 + 1)" }.filter { !used.contains($0) }
        return Array((kept + unused).prefix(count))
    }

    /// Whether `martlet up` laid it out, with every replica's folder beside it. Members that etcd's
    /// flags describe have a data directory each.
    package var holdsAllReplicas: Bool { replicas.allSatisfy { $0.storePort != 0 } }

    /// The replicas that the store has not removed. If none is left, all: they then say why.
    package var activeReplicas: [Replica] {
        replicas.allSatisfy(\.isRemoved) ? replicas : replicas.filter { !$0.isRemoved }
    }

    package var storeEndpoints: [String] {
        activeReplicas.flatMap { storeEndpoints(of: $0) }
    }

    package func storeEndpoints(of replica: Replica) -> [String] {
        replica.clientURLs.isEmpty ? [url(of: replica)] : replica.clientURLs
    }

    private func url(of replica: Replica) -> String {
        (isPlaintext ? "http" : "https") + "://\(replica.host):\(replica.storePort)"
    }

    package func replica(_ number: Int) throws(HostError) -> Replica {
        guard let found = replicas.first(where: { $0.number == number }) else {
            throw HostError("there is no replica \(number): the cluster has \(replicas.count)")
        }
        return found
    }

    /// The replicas as the store knows them.
    package var members: [ReplicaMember] {
        replicas.map { replica in
            ReplicaMember(
                id: replica.memberID, name: replica.name, peerHost: replica.host,
                peerPort: replica.peerPort,
                clientURLs: replica.storePort == 0 ? replica.clientURLs : [url(of: replica)])
        }
    }

    /// A store that begins with earlier data, and whose members etcd's flags describe.
    package init(restoring members: [ReplicaMember], clusterID: UInt64, isPlaintext: Bool) {
        let replicas: [Replica] = zip(1..., members).map { number, member in
            var replica = Replica(
                number: number, memberID: member.id, host: member.peerHost, storePort: 0,
                apiPort: 0)
            (replica.name, replica.peerPort) = (member.name, member.peerPort)
            replica.clientURLs = member.clientURLs
            return replica
        }
        self.init(
            clusterID: clusterID, replicas: replicas, nodes: [], isStoreOnly: true,
            isPlaintext: isPlaintext, isBootstrapped: true)
        isRestored = true
    }

    package init(
        clusterID: UInt64, replicas: [Replica], nodes: [String], isStoreOnly: Bool,
        isPlaintext: Bool, externalStore: ExternalStore? = nil, isBootstrapped: Bool
    ) {
        self.clusterID = clusterID
        self.replicas = replicas
        self.nodes = nodes
        self.isStoreOnly = isStoreOnly
        self.isPlaintext = isPlaintext
        self.externalStore = externalStore
        self.isBootstrapped = isBootstrapped
    }
}

/// What the flags of `martlet up` ask for.
package struct ClusterShape: Sendable, Hashable {
    /// How many nodes one machine takes: with an agent each, and simulated.
    package static let agentsMax: Int = 64
    package static let simulatedNodesMax: Int = 5_000

    package var replicaCount = 3
    /// One address a replica; none: loopback.
    package var hosts: [String] = []
    package var nodeCount = 1
    package var storePort = 2379
    package var apiPort = 6443
    package var isStoreOnly = false
    package var isPlaintext = false
    package var externalStore: ExternalStore?
    /// The nodes that the cluster has. Their numbers have gaps after a kind file has lost an entry.
    package var keptNodes: [String] = []

    package var nodes: [String] { ClusterLayout.nodeNames(count: nodeCount, keeping: keptNodes) }

    /// Keeps these nodes, and among them first those that a kind file names.
    package mutating func keep(_ nodes: [String], beginningWith named: [String]?) {
        keptNodes = (named ?? []) + nodes.filter { named?.contains($0) != true }
    }

    package func host(_ index: Int) -> String {
        hosts.isEmpty ? ClusterLayout.Replica.loopback : hosts[index]
    }

    package init(
        replicaCount: Int = 3, hosts: [String] = [], nodeCount: Int = 1, storePort: Int = 2379,
        apiPort: Int = 6443, isStoreOnly: Bool = false, isPlaintext: Bool = false,
        externalStore: ExternalStore? = nil
    ) {
        self.replicaCount = replicaCount
        self.hosts = hosts
        self.nodeCount = nodeCount
        self.storePort = storePort
        self.apiPort = apiPort
        self.isStoreOnly = isStoreOnly
        self.isPlaintext = isPlaintext
        self.externalStore = externalStore
    }
}

extension ClusterLayout {
    package var json: JSON {
        var members: [JSON] = []
        for replica in replicas {
            members.append([
                "name": .string(replica.name), "id": .string(hexadecimal(replica.memberID)),
                "host": .string(replica.host),
                "storePort": .integer(Int64(replica.storePort)),
                "peerPort": .integer(Int64(replica.peerPort)),
                "apiPort": .integer(Int64(replica.apiPort)),
                "clientURLs": .array(replica.clientURLs.map { .string($0) }),
            ])
            if replica.isRemoved { members[members.count - 1]["removed"] = true }
        }
        var json: JSON = [
            "format": .integer(Self.formatVersion), "clusterID": .string(hexadecimal(clusterID)),
            "members": .array(members), "nodes": .array(nodes.map { .string($0) }),
            "storeOnly": .bool(isStoreOnly), "plaintext": .bool(isPlaintext),
            "bootstrapped": .bool(isBootstrapped),
        ]
        if !departingNodes.isEmpty {
            json["departingNodes"] = .array(departingNodes.map { .string($0) })
        }
        for (node, labels) in (kindLabels ?? [:]).sorted(by: { $0.key < $1.key }) {
            for (key, value) in labels.sorted(by: <) {
                json.set(.string(value), at: "kindLabels", node, key)
            }
        }
        if isRestored { json["restored"] = true }
        if hasSettings { json["hasSettings"] = true }
        if let externalStore { json["externalStore"] = externalStore.json }
        return json
    }

    init(json: JSON) throws(HostError) {
        func fail(_ field: String) -> HostError { HostError("bad \(field)") }
        func port(_ value: JSON) -> Int? {
            value.intValue.flatMap { UInt16(exactly: $0) }.map { Int($0) }
        }
        guard let cluster = json["clusterID"]?.stringValue, let id = UInt64(cluster, radix: 16)
        else { throw fail("clusterID") }
        guard let members = json["members"]?.arrayValue, !members.isEmpty else {
            throw fail("members")
        }
        clusterID = id
        replicas = []
        for (index, member) in members.enumerated() {
            guard let text = member["id"]?.stringValue, let id = UInt64(text, radix: 16),
                let store = member["storePort"].flatMap(port),
                let api = member["apiPort"].flatMap(port)
            else { throw fail("members[\(index)]") }
            var replica = Replica(
                number: index + 1, memberID: id,
                host: try member.optionalField("host", \.stringValue) ?? Replica.loopback,
                storePort: store, apiPort: api)
            if let name = try member.optionalField("name", \.stringValue) { replica.name = name }
            if let peer = try member.optionalField("peerPort", port) { replica.peerPort = peer }
            replica.clientURLs = try member.optionalField("clientURLs", \.allStrings) ?? []
            replica.isRemoved = try member.optionalField("removed", \.boolValue) ?? false
            replicas.append(replica)
        }
        nodes = try json.optionalField("nodes", \.allStrings) ?? []
        departingNodes = try json.optionalField("departingNodes", \.allStrings) ?? []
        isStoreOnly = try json.optionalField("storeOnly", \.boolValue) ?? false
        isPlaintext = try json.optionalField("plaintext", \.boolValue) ?? false
        isBootstrapped = try json.optionalField("bootstrapped", \.boolValue) ?? false
        isRestored = try json.optionalField("restored", \.boolValue) ?? false
        hasSettings = try json.optionalField("hasSettings", \.boolValue) ?? false
        externalStore = try json.optionalField("externalStore") { ExternalStore(json: $0) }
        for node in try json.optionalField("kindLabels", \.objectValue) ?? JSONObject() {
            for label in node.value.objectValue ?? JSONObject() {
                var all: [String: [String: String]] = kindLabels ?? [:]
                all[node.key, default: [:]][label.key] = label.value.stringValue
                kindLabels = all
            }
        }
    }
}

/// Sixteen lower-case digits.
package func hexadecimal(_ value: UInt64) -> String { ReplicaDirectory.digits(value) }
