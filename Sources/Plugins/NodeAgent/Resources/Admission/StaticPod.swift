public import Basics
import Documents
import Kinds
public import Objects
import Views

/// A pod that a file on the node defines, and the mirror pod that shows it in the API. Pure.
public enum StaticPod {
    private static let mirrorAnnotation: String = "kubernetes.io/config.mirror"

    /// Only static pods have no revision. An annotation could be set by any user.
    public static func isStatic(_ pod: Object) -> Bool {
        pod.revision == 0 && pod.annotation("kubernetes.io/config.source") == "file"
    }

    /// The uid of the static pod that a mirror pod shows; nil for any other pod.
    public static func mirrored(by pod: Object) -> String? { pod.annotation(mirrorAnnotation) }

    /// Reads a YAML or JSON manifest. `hash` makes the uid, which changes with the contents.
    public static func parse(
        _ manifest: Bytes, node: String, now: WallTime, hash: (Bytes) -> String
    ) throws -> Object {
        let document: JSON = try YAML.parse(manifest)
        var pod = CoreV1.Pod(
            try RequestBody.conform(document, expected: .pod, fieldValidation: .strict).json)
        let uid: String = hash(document.bytes() + Bytes(node.utf8))
        let namespace: String = pod.metadata.namespace.isEmpty ? "default" : pod.metadata.namespace
        pod.metadata.name += "-" + node
        pod.spec.nodeName = node
        // Deleting the mirror pod for a taint would not stop the pod.
        let toleration: JSON = ["operator": "Exists", "effect": "NoExecute"]
        pod.spec.tolerations.append(CoreV1.Toleration(toleration))
        let json: JSON = try Strategy.prepareCreate(
            .pod, pod.json, namespace: namespace, now: now, uid: uid, nameSuffix: "")
        var object = Object(kind: .pod, json: json)
        guard !refersToAPIObjects(object) else {
            throw NodeSettings.Problem(
                description:
                    "a static pod cannot use ServiceAccounts, Secrets, ConfigMaps or claims")
        }
        object.setAnnotation("kubernetes.io/config.source", "file")
        object.setAnnotation("kubernetes.io/config.hash", uid)
        return object
    }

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
