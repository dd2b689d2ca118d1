import Documents
import Kinds
import Objects
import Views

/// Hands the classes and volumes of k3s's provisioner to Martlet's.
enum LocalPathAdoption {
    private static let old: String = "rancher.io/local-path"
    private static let own: String = "martlet.io/local-path"
    private static let provisionerKey: String = "pv.kubernetes.io/provisioned-by"
    private static let hostLabel: String = "kubernetes.io/hostname"

    /// Returns whether the class has lost parameters, which Martlet's provisioner would refuse.
    static func adopt(class object: inout Object) -> Bool {
        guard StorageV1.StorageClass(object).provisioner == old else { return false }
        let hadParameters: Bool = !StorageV1.StorageClass(object).parameters.isEmpty
        object.json["provisioner"] = .string(own)
        object.json["parameters"] = nil
        return hadParameters
    }

    /// Returns the name of the volume's node. Nil for any other volume, and for one on a shared
    /// file system, which has no node.
    ///
    /// - Parameter nodes: the names of the nodes, by their host names.
    static func adopt(volume object: inout Object, nodes: [String: String]) -> String? {
        var volume = CoreV1.PersistentVolume(object)
        let terms = volume.spec.nodeAffinity.required.nodeSelectorTerms
        guard object.annotation(provisionerKey) == old, terms.count == 1,
            let path: String = volume.spec.local.path.ifPresent
                ?? volume.spec.hostPath.path.ifPresent,
            let rule = (terms[0].matchExpressions + terms[0].matchFields).first,
            [hostLabel, "metadata.name"].contains(rule.key), rule.operator == "In",
            rule.values.count == 1
        else { return nil }
        let node: String = (rule.key == hostLabel ? nodes[rule.values[0]] : nil) ?? rule.values[0]
        volume.metadata.annotations[provisionerKey] = own
        volume.metadata.annotations["volume.kubernetes.io/selected-node"] = node
        volume.metadata.annotations["martlet.io/volume-use"] = "used"
        volume.metadata.annotations["martlet.io/adopted"] = "true"
        volume.spec.local.path = path
        let onNode: JSON = ["key": .string(hostLabel), "operator": "In", "values": [.string(node)]]
        volume.spec.nodeAffinity.required.nodeSelectorTerms = [
            .init(["matchExpressions": [onNode]])
        ]
        object.json = volume.json
        object.spec["hostPath"] = nil
        if object.finalizers.contains(provisionerFinalizer) {
            object.finalizers.removeAll { $0 == provisionerFinalizer }
        }
        return node
    }

    private static let provisionerFinalizer: String =
        "external-provisioner.volume.kubernetes.io/finalizer"
}
