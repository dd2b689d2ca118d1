package import Documents
import Kinds
package import Objects
import Views

/// A directory that is staged on a node, and is to become the volume of a claim.
/// See docs/internals/formats/staged-volumes.md.
package struct NewVolume: Sendable {
    static let folderKey: String = "martlet.io/local-storage-path"
    private static let nodeKey: String = "volume.kubernetes.io/selected-node"
    private static let originsKey: String = "martlet.io/moved-from"
    private static let sourceKey: String = "martlet.io/former-source"
    private static let originsMax: Int = 100
    private static let provisionerKey: String = "pv.kubernetes.io/provisioned-by"
    private static let provisioner: String = "martlet.io/local-path"

    let name: String
    package let node: Object
    private let folder: String
    /// The reclaim policy, unless the claim has a volume to take it from.
    private let policy: String
    /// Whether it has the very data of the volume that it replaces.
    package var isMove: Bool = false
    /// The volume whose saved data it has, as the backup knows it.
    package var saved: Object?

    /// Nil if the node keeps no local volumes.
    package init?(name: String, on node: Object, policy: String) {
        guard let folder: String = node.annotation(Self.folderKey) else { return nil }
        (self.name, self.node, self.folder, self.policy) = (name, node, folder, policy)
    }

    /// Nil unless it is a volume of the local provisioner.
    package static func node(of volume: Object) -> String? {
        volume.annotation(provisionerKey) == provisioner ? volume.annotation(nodeKey) : nil
    }

    /// The volumes from which moves have brought this one's data, oldest first.
    package static func origins(of volume: JSON) -> [(node: String, name: String)] {
        let text = CoreV1.PersistentVolume(volume).metadata.annotations[originsKey]
        return (text?.split(separator: ",") ?? []).compactMap {
            let parts = $0.split(separator: "/")
            return parts.count == 2 ? (String(parts[0]), String(parts[1])) : nil
        }
    }

    /// The `nodeAffinity` of a local volume on this node.
    package static func affinity(to node: Object) -> JSON {
        let label: String = "kubernetes.io/hostname"
        let host: JSON = .string(node.label(label) ?? node.name)
        let onNode: JSON = ["key": .string(label), "operator": "In", "values": [host]]
        return ["required": ["nodeSelectorTerms": [["matchExpressions": [onNode]]]]]
    }

    /// The PersistentVolume. Reserved by name, it is not released before the claim exists. Its
    /// node mounts it only when the `pods` have stopped.
    func object(for claim: Object, replacing old: Object?, after pods: [Object]) -> Object {
        let wanted: CoreV1.PersistentVolumeClaimSpec = CoreV1.PersistentVolumeClaim(claim).spec
        var volume = CoreV1.PersistentVolume(["apiVersion": "v1", "kind": "PersistentVolume"])
        volume.metadata.name = name
        volume.metadata.annotations = [
            Self.provisionerKey: Self.provisioner, Self.nodeKey: node.name,
            "martlet.io/volume-use": "used",
        ]
        volume.metadata.annotations["martlet.io/after-pods"] =
            pods.isEmpty ? nil : pods.map(\.uid).joined(separator: ",")
        volume.metadata.annotations[Self.sourceKey] = (saved ?? old)?.annotation(Self.sourceKey)
        if isMove, let old, let source = Self.node(of: old) {
            let origins = Self.origins(of: old.json) + [(node: source, name: old.name)]
            volume.metadata.annotations[Self.originsKey] = origins.suffix(Self.originsMax)
                .map { "\($0.node)/\($0.name)" }.joined(separator: ",")
        }
        volume.spec.capacity["storage"] = wanted.resources.requests["storage"]
        volume.spec.accessModes = wanted.accessModes
        if let name: String = wanted.storageClassName { volume.spec.storageClassName = name }
        volume.spec.persistentVolumeReclaimPolicy = old.map(Rewinder.policy) ?? policy
        volume.spec.local.path = folder + "/" + name
        volume.spec.claimRef.namespace = claim.namespace
        volume.spec.claimRef.name = claim.name
        volume.spec.nodeAffinity.json = Self.affinity(to: node)
        return Object(kind: .persistentVolume, json: volume.json)
    }
}
