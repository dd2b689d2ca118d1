import Documents
import Kinds
import Objects
import Views

/// Hands the classes and volumes of k3s's provisioner to Martlet's.
enum LocalPathAdoption {
    /// The names that it has by default, and in its Helm chart.
    private static let old: [String] = [
        "rancher.io/local-path", "cluster.local/local-path-provisioner",
    ]
    private static let own: String = "martlet.io/local-path"
    private static let provisionerKey: String = "pv.kubernetes.io/provisioned-by"
    private static let hostLabel: String = "kubernetes.io/hostname"

    /// Whether the classes of this provisioner are adopted. If not, it is still needed.
    static func replaces(_ provisioner: CoreV1.PodSpec) -> Bool {
        provisioner.containers.allSatisfy { container in
            let words: [Substring] = (container.command + container.args).flatMap {
                $0.split(separator: "=")
            }
            let flag: Substring? = words.drop { $0 != "--provisioner-name" }.dropFirst().first
            let variable: String? = container.env.last { $0.name == "PROVISIONER_NAME" }?.value
            return old.contains(flag.map { String($0) } ?? variable ?? old[0])
        }
    }

    /// Returns whether the class has lost parameters, which Martlet's provisioner would refuse.
    static func adopt(class object: inout Object) -> Bool {
        guard old.contains(StorageV1.StorageClass(object).provisioner) else { return false }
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
        guard old.contains(object.annotation(provisionerKey) ?? ""), terms.count == 1,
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
        if volume.spec.hostPath.exists {
            volume.metadata.annotations["martlet.io/former-source"] = "hostPath"
        }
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
