import Basics
import Documents
import Joining
import Kinds
import Objects
import Settings
package import Store

/// A PersistentVolume whose data lies in a node's data directory.
package struct LocalVolume {
    let name: String
    let node: String
    /// As provisioned. The data directory may have moved since.
    let path: String
    /// `NAMESPACE/NAME`, or the volume's own name if it has no claim.
    let claim: String

    init?(_ stored: StoredValue) {
        guard let json = try? stored.decode(),
            let name = json.path("metadata", "name")?.stringValue,
            let annotations = json.path("metadata", "annotations"),
            annotations["pv.kubernetes.io/provisioned-by"] == "martlet.io/local-path",
            let node = annotations["volume.kubernetes.io/selected-node"]?.stringValue
        else { return nil }
        self.name = name
        self.node = node
        path = json.path("spec", "local", "path")?.stringValue ?? ""
        let parts: [String] = ["namespace", "name"].compactMap {
            json.path("spec", "claimRef", $0)?.stringValue
        }
        claim = parts.isEmpty ? name : parts.joined(separator: "/")
    }

    /// The existing nodes that have such volumes.
    package static func nodes(in store: any Store) async throws -> [String] {
        let records: [KeyValue] = try await store.range(
            RangeRequest(ResourceKind.persistentVolume.prefix())
        ).keyValues
        let named = Set(
            records.compactMap { (try? StoredValue($0.value)).flatMap(Self.init)?.node })
        var nodes: [String] = []
        for node in named.sorted()
        where try await store.record(ResourceKind.node.key(namespace: "", name: node)) != nil {
            nodes.append(node)
        }
        return nodes
    }
}

extension DataDirectory {
    /// Where a node of this host keeps its local volumes.
    func storagePath(_ node: String) -> String { nodePath(node) + "/storage" }
}
