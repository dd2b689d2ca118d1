import Basics
import Documents
import Objects
import Store

extension ResourceService {
    /// Upstream's component names, and the plugins whose leader keys show that they run.
    private static let components: [(name: String, plugin: String?)] = [
        ("controller-manager", "controllers"), ("etcd-0", nil), ("scheduler", "scheduler"),
    ]

    /// Gets or lists `componentstatuses`, which are computed for each request.
    func componentStatuses(_ context: RequestContext) async throws(APIError) -> APIResponse {
        let kind: ResourceKind = context.kind
        let wanted: String = context.info.name
        let selection = try Selection(context)
        var items: [StoredItem] = []
        for (name, plugin) in Self.components where wanted.isEmpty || wanted == name {
            var condition: JSON = ["type": "Healthy", "status": "True", "message": "ok"]
            if let failure = await failure(of: plugin) {
                condition = ["type": "Healthy", "status": "False", "error": .string(failure)]
            }
            let value: Bytes = StoredValue.encode([
                "kind": "ComponentStatus", "apiVersion": "v1", "metadata": ["name": .string(name)],
                "conditions": [condition],
            ])
            let entry = KeyValue(
                key: kind.key(namespace: "", name: name), value: value, createRevision: 0,
                modRevision: 0, version: 0, lease: 0)
            if selection.matches(entry) {
                items.append(try StoredItem(kind: kind, keyValue: entry))
            }
        }
        if wanted.isEmpty {
            return APIResponse(body: try context.representation.list(kind, items, metadata: [:]))
        }
        guard let item = items.first else { throw .notFound(kind, wanted) }
        return APIResponse(body: try context.representation.body(item))
    }

    /// Without a plugin, only the store's answer counts.
    private func failure(of plugin: String?) async -> String? {
        do {
            let key = Bytes("/martlet/leaders/\(plugin ?? "")".utf8)
            let found: RangeResponse = try await range(RangeRequest(.key(key)))
            return plugin != nil && found.keyValues.isEmpty ? "no server is running it" : nil
        } catch {
            return error.message
        }
    }
}
