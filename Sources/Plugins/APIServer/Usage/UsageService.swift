import Basics
import Documents
import HTTP
import Kinds
import ObjectCache
import Objects
import Pipeline
import Streams

/// Serves `metrics.k8s.io` by asking the agents on demand. Nothing is stored.
final class UsageService: Sendable {
    private static let parallelRequestsMax: Int = 128

    private let cache: ObjectCache
    private let tunnels: AgentTunnels
    /// By node. Requests within two seconds share one sample.
    private let samples: Locked<[String: Task<NodeSample?, Never>]> = Locked([:])

    init(cache: ObjectCache, tunnels: AgentTunnels) {
        self.cache = cache
        self.tunnels = tunnels
    }

    func respond(_ head: HTTPRequestHead) async throws(APIError) -> APIResponse {
        let query = QueryParameters(head.query)
        let info = RequestInfo(method: head.method, path: head.path, query: query)
        guard let kind = UsageKinds.all.first(where: { $0.plural == info.resource }),
            info.version == kind.version, info.subresource.isEmpty,
            info.namespace.isEmpty ? !kind.isNamespaced || info.name.isEmpty : kind.isNamespaced
        else { throw .unknownPath }
        guard kind.verbs.contains(info.verb) else { throw .methodNotAllowed() }
        var form = try Representation(accept: head.headers["accept"], query: query)
        if form.media == .protobuf { form.media = .json }
        let objects: [CachedObject] = try await select(
            kind.isNamespaced ? .pod : .node, info, query)
        let found: [String: NodeSample] = await collect(
            Set(objects.map { kind.isNamespaced ? $0.nodeName : $0.name }))
        var items: [StoredItem] = []
        for object in objects {
            let fields: JSON? =
                kind.isNamespaced
                ? found[object.nodeName]?.pods[object.uid] : found[object.name]?.node
            if let fields { items.append(try Self.item(kind, object, fields)) }
        }
        let type: String = form.media.rawValue
        if info.name.isEmpty {
            return APIResponse(contentType: type, body: try form.list(kind, items, metadata: [:]))
        }
        guard let item = items.first else { throw .notFound(kind, info.name) }
        return APIResponse(contentType: type, body: try form.body(item))
    }

    private func select(_ kind: ResourceKind, _ info: RequestInfo, _ query: QueryParameters)
        async throws(APIError) -> [CachedObject]
    {
        let labels: LabelSelector
        let fields: FieldSelector
        do {
            labels = try LabelSelector(parsing: query["labelSelector"] ?? "")
            fields = try FieldSelector(parsing: query["fieldSelector"] ?? "").checked(for: kind)
        } catch {
            throw .badRequest(error.message)
        }
        let selector = ObjectSelector(
            kind, namespace: info.namespace, name: info.name.isEmpty ? nil : info.name,
            labels: labels
        ) { fields.isEverything || fields.matches(object: $0.object?.json ?? .null) }
        do {
            return try await cache.list(selector, .local).objects
        } catch {
            throw APIError(error)
        }
    }

    private static func item(_ kind: ResourceKind, _ object: CachedObject, _ fields: JSON)
        throws(APIError) -> StoredItem
    {
        var metadata: JSON = ["name": .string(object.name)]
        if kind.isNamespaced { metadata["namespace"] = .string(object.namespace) }
        metadata["creationTimestamp"] = .string(WallTime.now().rfc3339)
        metadata["labels"] = object.labels
        var json: JSON = [
            "kind": .string(kind.kind), "apiVersion": .string(kind.apiVersion),
            "metadata": metadata,
        ]
        for field in fields.objectValue ?? JSONObject() { json[field.key] = field.value }
        return try StoredItem(kind: kind, key: [], value: StoredValue.encode(json), revision: 0)
    }

    /// Nodes that do not respond are left out.
    private func collect(_ nodes: Set<String>) async -> [String: NodeSample] {
        let parked: Set<String> = await tunnels.possiblyParked(among: nodes)
        return await withTaskGroup(of: (String, NodeSample?).self) { tasks in
            var found: [String: NodeSample] = [:]
            for (index, node) in nodes.enumerated() {
                if index >= Self.parallelRequestsMax, let (name, sample) = await tasks.next() {
                    found[name] = sample
                }
                tasks.addTask {
                    (node, await self.sample(of: node, isParked: parked.contains(node)))
                }
            }
            for await (name, sample) in tasks { found[name] = sample }
            return found
        }
    }

    private func sample(of node: String, isParked: Bool) async -> NodeSample? {
        let route: NodeRoute
        if let tunnel = tunnels.connection(to: node) {
            route = .tunnel(tunnel)
        } else if let kubelet = await tunnels.kubelet(of: node, cache) {
            route = .kubelet(kubelet)
        } else if isParked, let tunnel = await tunnels.open(to: node) {
            route = .tunnel(tunnel)
        } else {
            return nil
        }
        let shared: Task<NodeSample?, Never> = samples.withLock { samples in
            if let known = samples[node] { return known }
            let task: Task<NodeSample?, Never> = Task { try? await Self.fetch(route) }
            samples[node] = task
            Task {
                _ = await task.value
                try? await Task.sleep(for: .seconds(2))
                self.samples.withLock { $0[node] = nil }
            }
            return task
        }
        return await shared.value
    }

    private static func fetch(_ route: NodeRoute) async throws -> NodeSample {
        let target: String = "/stats/summary?only_cpu_and_memory=true"
        let response: HTTPClientResponse = try await withTimeout(milliseconds: 5_000) {
            switch route {
            case .tunnel(let tunnel):
                try await tunnel.request(HTTPClientRequest(target: target), bodyBytesMax: 4 << 20)
            case .kubelet(let kubelet): try await kubelet.request(target, bytesMax: 4 << 20)
            }
        }
        return NodeSample(summary: try JSON.parse(response.body))
    }
}
