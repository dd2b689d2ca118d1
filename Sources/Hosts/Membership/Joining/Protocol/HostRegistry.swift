package import Basics
import Credentials
import Documents
import GatewayKinds
import HostFiles
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import Resources
import Store
import Views

/// Records which host holds each node name and pod range.
package struct HostRegistry: Sendable {
    private static let witnessPrefix: Bytes = Bytes("/martlet/witnesses/".utf8)
    private static let rangePrefix: Bytes = Bytes("/martlet/pod-ranges/".utf8)
    static let system: WriteOptions = .server("martlet-join", fieldManager: "martlet-join")

    let pipeline: WritePipeline
    let clusterRange: IPNetwork
    let ipv6Range: IPNetwork?
    private let ranges: PodRangeFinder
    private var store: any Store { pipeline.cache.store }

    init(pipeline: WritePipeline, clusterRange: IPNetwork, ipv6Range: IPNetwork?) {
        (self.pipeline, self.clusterRange, self.ipv6Range) = (pipeline, clusterRange, ipv6Range)
        ranges = PodRangeFinder(clusterRange: clusterRange)
    }

    /// Creates the host's Node if it is missing, and returns its pod range. A witness has neither,
    /// and is given the cluster's range.
    func register(_ host: HostIdentity) async throws -> (range: IPNetwork, isNew: Bool) {
        guard try await store.record(HostKeys.revokedPrefix + host.id.utf8) == nil else {
            throw rejection(
                410, "\(host.name) was removed from the cluster; \(host.rejoinAdvice)")
        }
        for attempt in 1...20 {
            let node: KeyValue? = try await store.record(nodeKey(host.name))
            let holder: KeyValue? = try await store.record(HostKeys.nameKey(host.name))
            if holder?.value != Bytes(host.id.utf8) {
                let server: KeyValue? = try await store.record(ServerList.key(host.name))
                let hasWitness: Bool = try await isWitness(host.name)
                if node != nil || ((server != nil || hasWitness) && host.proof == nil) {
                    throw Self.nameTaken(host.name)
                }
            }
            if host.isWitness == true, host.role == .server {
                guard let isNew = try await claim(forWitness: host, replacing: holder) else {
                    continue
                }
                return (clusterRange, isNew)
            }
            if let node {
                // Another request of this host came first, so the range chosen here is still free.
                if attempt > 1 { ranges.rewind() }
                guard let range = Self.podRange(try Object.decode(node, as: .node)) else {
                    throw rejection(503, "Node \(host.name) has no podCIDR yet")
                }
                return (range, false)
            }
            do {
                return (try await create(host, replacing: holder), true)
            } catch let error as APIError where error.code == 409 {
                try await Task.sleep(for: .milliseconds(Int.random(in: 0...20 * attempt)))
            } catch {
                ranges.rewind()
                throw error
            }
        }
        throw rejection(503, "too many hosts are joining at once")
    }

    /// Whether the name is new to the witness; nil if another host came first.
    private func claim(forWitness host: HostIdentity, replacing holder: KeyValue?) async throws
        -> Bool?
    {
        let id = Bytes(host.id.utf8)
        if holder?.value == id, try await isWitness(host.name) { return false }
        let nameKey: Bytes = HostKeys.nameKey(host.name)
        var mutations: [CommitRequest.Mutation] = [
            .put(key: nameKey, value: id, lease: 0),
            .put(key: Self.witnessPrefix + host.name.utf8, value: [], lease: 0),
        ]
        if let holder, holder.value != id { mutations.append(revocation(holder)) }
        let request = CommitRequest(
            guards: [.modRevision(key: nameKey, equals: holder?.modRevision ?? 0)],
            mutations: mutations)
        guard case .committed = try await store.commit(request) else { return nil }
        return true
    }

    func isWitness(_ name: String) async throws -> Bool {
        try await store.record(Self.witnessPrefix + name.utf8) != nil
    }

    /// Whether the host knows the secret with which its name was registered.
    func isHolder(_ host: HostIdentity) async throws -> Bool {
        try await store.record(HostKeys.nameKey(host.name))?.value == Bytes(host.id.utf8)
    }

    func names() async throws -> [String] {
        try await store.records(under: HostKeys.namePrefix).map {
            String(decoding: $0.key.dropFirst(HostKeys.namePrefix.count), as: UTF8.self)
        }
    }

    static func nameTaken(_ name: String) -> APIError {
        rejection(
            409,
            "the node name \(name) belongs to another host; choose one with --node-name, or free it"
                + " with `martlet node remove \(name)` on a server")
    }

    /// Frees the name and the range. Returns false if the cluster knows no such host.
    func remove(_ name: String, revoking: Bool) async throws -> Bool {
        let holder: KeyValue? = try await store.record(HostKeys.nameKey(name))
        if revoking, let holder { try await store.apply([revocation(holder)]) }
        let node: KeyValue? = try await store.record(nodeKey(name))
        if let node {
            let addresses = CoreV1.Node(try Object.decode(node, as: .node)).status.addresses
            try await withdrawFromIngresses(addresses.map(\.address))
            _ = try await pipeline.delete(
                .node, namespace: "", name: name, DeleteOptions(), Self.system)
        }
        let claims: [KeyValue] = try await store.records(under: Self.rangePrefix)
        var keys: [Bytes] = claims.filter { $0.value == Bytes(name.utf8) }.map(\.key)
        keys += [ServerList.key(name), HostKeys.backupsKey(name), HostKeys.nameKey(name)]
        keys += [RotationService.key(name), Self.witnessPrefix + name.utf8, CloneGuard.key(name)]
        keys += [NodeMarks.key(name), PodSecurityRecords.key(name)]
        keys += try await store.records(under: HostKeys.backupsKey(name + "/")).map(\.key)
        try await store.apply(keys.map { .delete(key: $0) })
        ranges.rewind()
        return holder != nil || node != nil
    }

    /// Each ingress process publishes its own address, and cannot take back one that it has lost.
    func withdrawFromIngresses(_ addresses: [String]) async throws {
        for kind in Kinds.all
        where GatewayAPI.standIn(for: kind) == GatewayAPI.gateway && kind.hasSubresource(.status) {
            try await updateStatuses(of: kind) { gateway in
                var json: JSON = gateway.json
                guard let listed = json.path("status", "addresses")?.arrayValue else { return json }
                let kept: [JSON] = listed.filter {
                    !addresses.contains($0["value"]?.stringValue ?? "")
                }
                json.set(.array(kept), at: "status", "addresses")
                return json
            }
        }
        try await updateStatuses(of: .ingress) { object in
            var ingress = NetworkingV1.Ingress(object)
            ingress.status.loadBalancer.ingress.removeAll { addresses.contains($0.ip) }
            return ingress.json
        }
    }

    private func updateStatuses(of kind: ResourceKind, _ change: @Sendable (Object) -> JSON)
        async throws
    {
        for found in try await pipeline.cache.list(ObjectSelector(kind), .current).objects {
            _ = try await pipeline.update(
                kind, namespace: found.namespace, name: found.name, subresource: .status,
                Self.system
            ) { (object: Object) throws(APIError) -> JSON in change(object) }
        }
    }

    /// Claims the name and a range in the commit that creates the Node.
    private func create(_ host: HostIdentity, replacing holder: KeyValue?) async throws -> IPNetwork
    {
        try await pipeline.cache.synchronize([.node], .current)
        guard
            let (range, claimRevision) = try await ranges.choose(
                for: host.name, having: host.podCIDR, isKnown: holder != nil, in: self)
        else {
            throw rejection(422, "the cluster range \(clusterRange) has no /24 left for this node")
        }
        let nameKey: Bytes = HostKeys.nameKey(host.name)
        let rangeKey: Bytes = Self.rangePrefix + range.description.utf8
        var options: WriteOptions = Self.system
        options.guards = [
            .modRevision(key: nameKey, equals: holder?.modRevision ?? 0),
            .modRevision(key: rangeKey, equals: claimRevision),
        ]
        options.mutations = [
            .put(key: nameKey, value: Bytes(host.id.utf8), lease: 0),
            .put(key: rangeKey, value: Bytes(host.name.utf8), lease: 0),
        ]
        if let holder, holder.value != Bytes(host.id.utf8) {
            options.mutations.append(revocation(holder))
        }
        // A recovery has made it a server.
        if try await isWitness(host.name) {
            options.mutations.append(.delete(key: Self.witnessPrefix + host.name.utf8))
        }
        var labels: [String: String] = host.labels
        switch host.role {
        case .server: labels["node-role.kubernetes.io/control-plane"] = "true"
        case .agent:
            options.user = .node(host.name)
            options.skipsDynamicAdmission = false
        }
        let type: JSON = ["apiVersion": "v1", "kind": "Node"]
        var node = CoreV1.Node(type)
        node.metadata.name = host.name
        node.metadata.labels = labels
        node.spec.podCIDR = range.description
        let second: IPNetwork? = ipv6Range?.nodeRange(matching: range, in: clusterRange)
        node.spec.podCIDRs = [range, second].compactMap { $0?.description }
        node.spec.taints = host.taints.map(CoreV1.Taint.init(given:))
        let cloud: CoreV1.Taint = CloudProvider.taint
        if host.hasCloudProvider == true, !host.taints.contains(where: { $0.key == cloud.key }) {
            node.spec.taints.append(cloud)
        }
        if let id: String = host.providerID { node.spec.providerID = id }
        try await inherit(into: &node, of: host, &options)
        _ = try await pipeline.create(.node, node.json, namespace: "", options)
        return range
    }

    private func revocation(_ holder: KeyValue) -> CommitRequest.Mutation {
        .put(key: HostKeys.revokedPrefix + holder.value, value: [], lease: 0)
    }

    private func nodeKey(_ name: String) -> Bytes {
        ResourceKind.node.key(namespace: "", name: name)
    }

    private static func podRange(_ node: Object) -> IPNetwork? {
        IPNetwork(CoreV1.Node(node).spec.podCIDR)
    }
}

extension HostRegistry: PodRangeRecords {
    /// Nodes by their /24. Those with a range of another size are under the empty key.
    private static let nodesByRange: ObjectIndex = ObjectIndex { cached in
        guard let range: IPNetwork = cached.transientObject.flatMap(podRange) else { return [] }
        return [range.prefixLength == 24 ? range.description : ""]
    }

    package func claim(on range: IPNetwork) async throws -> PodRangeClaim? {
        try await store.record(Self.rangePrefix + range.description.utf8).map(Self.claim)
    }

    package func allClaims() async throws -> [IPNetwork: PodRangeClaim] {
        var claims: [IPNetwork: PodRangeClaim] = [:]
        for record in try await store.records(under: Self.rangePrefix) {
            let name: ArraySlice<UInt8> = record.key.dropFirst(Self.rangePrefix.count)
            guard let range = IPNetwork(String(decoding: name, as: UTF8.self)) else { continue }
            claims[range] = Self.claim(record)
        }
        // A claim whose Node the cache lacks would pass for that of a deleted Node.
        try await pipeline.cache.synchronize([.node], .current)
        return claims
    }

    package func isUsed(_ range: IPNetwork) async throws -> Bool {
        for key in [range.description, ""] {
            let nodes = try await pipeline.cache.list(.node, index: Self.nodesByRange, key: key)
            let used: [IPNetwork] = nodes.objects.compactMap { $0.object.flatMap(Self.podRange) }
            if used.contains(where: range.overlaps) { return true }
        }
        return false
    }

    private static func claim(_ record: KeyValue) -> PodRangeClaim {
        PodRangeClaim(
            host: String(decoding: record.value, as: UTF8.self), revision: record.modRevision)
    }
}
