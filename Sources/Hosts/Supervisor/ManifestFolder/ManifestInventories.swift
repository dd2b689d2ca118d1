import Basics
import Credentials
import Documents
import Host
import Logging
import Supervisor
import Views

/// The ConfigMaps in kube-system in which servers list what they have applied.
struct ManifestInventories {
    static let manager: String = "martlet-manifests"
    /// Marks the inventories, and as an annotation the objects.
    static let label: String = "martlet.io/manifests"
    private static let collection: String = "/api/v1/namespaces/kube-system/configmaps"

    private let api: AdminClient
    private let name: String
    let own: [ManifestTarget]
    /// The ids of those in `own` that this server has set out to delete.
    let leaving: Set<String>
    /// What the others still want, by the ConfigMap's name.
    private let rest: [String: [ManifestTarget]]

    init(server: String, _ api: AdminClient) async throws {
        let list: JSON? = try await api.call(
            "GET", "\(Self.collection)?labelSelector=\(Self.label)")
        // Untyped: a view does not tell an empty list from none.
        guard let items: [JSON] = list?["items"]?.arrayValue else {
            throw HostError("cannot list the ConfigMaps with the label \(Self.label)")
        }

        let name: String = "\(Self.manager)-\(server)"
        var found: [String: [ManifestTarget]] = [:]
        var mine: (listed: [ManifestTarget], leaving: Set<String>) = ([], [])
        for item in items.map({ CoreV1.ConfigMap($0) }) {
            guard item.data["format"] == "1", let owner = item.metadata.name.ifPresent else {
                throw HostError("a ConfigMap with the label \(Self.label) has an unknown format")
            }
            func targets(_ key: String) -> [ManifestTarget] {
                (item.data[key] ?? "").split(separator: "\n")
                    .map { ManifestTarget(path: String($0)) }
            }
            let leaving = Set(targets("leaving").map(\.id))
            if owner == name {
                mine = (targets("objects"), leaving)
            } else {
                found[owner] = targets("objects").filter { !leaving.contains($0.id) }
            }
        }
        self.api = api
        self.name = name
        (own, leaving, rest) = (mine.listed, mine.leaving, found)
    }

    /// Replaces this server's list. Those in `leaving` stay listed, but other servers may delete
    /// them.
    func write(_ targets: [ManifestTarget], leaving: [ManifestTarget] = []) async throws {
        var inventory: JSON = ["apiVersion": "v1", "kind": "ConfigMap"]
        var labels: JSON = [:]
        labels[Self.label] = "true"
        inventory["metadata"] = ["name": .string(name), "labels": labels]
        func lines(_ targets: [ManifestTarget]) -> JSON {
            .string(Set(targets.map(\.path)).sorted().joined(separator: "\n"))
        }
        inventory["data"] = ["format": "1", "objects": lines(targets + leaving)]
        if !leaving.isEmpty { inventory["data"]?["leaving"] = lines(leaving) }
        try await api.apply(inventory, at: "\(Self.collection)/\(name)")
    }

    /// What the other servers list, by the name of their inventory.
    ///
    /// A server that is not among `servers` and has no Node was removed, and its inventory is
    /// deleted. Either sign alone is also that of a server that is joining or recovering.
    func others(among servers: [String]) async throws -> [String: [ManifestTarget]] {
        var current: [String: [ManifestTarget]] = [:]
        for (name, targets) in rest {
            let server = String(name.trimmingPrefix(Self.manager + "-"))
            if server != name, !servers.contains(server),
                try await api.call("GET", "/api/v1/nodes/\(server)") == nil
            {
                _ = try await api.call("DELETE", "\(Self.collection)/\(name)")
                Logger.process.info(
                    "manifests: dropped the inventory of \(server), which is no longer a server")
            } else {
                current[name] = targets
            }
        }
        return current
    }
}

extension AdminClient {
    /// Server-side apply, which takes over conflicting fields.
    func apply(_ object: JSON, at path: String) async throws {
        _ = try await call(
            "PATCH",
            "\(path)?fieldManager=\(ManifestInventories.manager)&force=true&fieldValidation=Strict",
            type: "application/apply-patch+yaml", body: object)
    }
}
