import Documents
public import Objects
import Views

/// A pod that a file on the node defines, and the mirror pod that shows it in the API.
public enum StaticPod {
    private static let mirrorAnnotation: String = "kubernetes.io/config.mirror"

    /// Only static pods have no revision. An annotation could be set by any user.
    public static func isStatic(_ pod: Object) -> Bool {
        pod.revision == 0 && pod.annotation("kubernetes.io/config.source") == "file"
    }

    /// The uid of the static pod that a mirror pod shows; nil for any other pod.
    public static func mirrored(by pod: Object) -> String? { pod.annotation(mirrorAnnotation) }

    /// A node that could create such a pod would gain access to what the pod refers to.
    public static func refersToAPIObjects(_ pod: Object) -> Bool {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        guard spec.serviceAccountName.isEmpty, spec.serviceAccount.isEmpty,
            spec.imagePullSecrets.isEmpty, spec.resourceClaims.isEmpty,
            spec.ephemeralContainers.isEmpty
        else { return true }
        let local: Set<String> = ["name", "emptyDir", "hostPath", "downwardAPI", "image"]
        for volume in spec.volumes where !local.isSuperset(of: volume.json.objectValue?.keys ?? [])
        {
            return true
        }
        return spec.allContainers.contains { container in
            let sources: [CoreV1.EnvVarSource] = container.env.map(\.valueFrom)
            return !container.envFrom.isEmpty
                || sources.contains { $0.secretKeyRef.exists || $0.configMapKeyRef.exists }
        }
    }

    public static func mirror(of pod: Object, on node: Object, uid: String) -> Object {
        let owner: JSON = [
            "apiVersion": "v1", "kind": "Node", "name": .string(node.name),
            "uid": .string(node.uid), "controller": true,
        ]
        var mirror: Object = pod
        mirror.setAnnotation(mirrorAnnotation, pod.uid)
        mirror.json.set(.string(uid), at: "metadata", "uid")
        mirror.json.set([owner], at: "metadata", "ownerReferences")
        return mirror
    }

    /// Whether a node may create this pod.
    public static func isMirror(_ pod: Object, of node: String) -> Bool {
        let owners: [OwnerReference] = pod.ownerReferences
        guard owners.count == 1, owners[0].isController, owners[0].kind == "Node",
            owners[0].name == node, CoreV1.Pod(pod).spec.nodeName == node
        else { return false }
        return mirrored(by: pod) != nil && !refersToAPIObjects(pod)
    }
}
