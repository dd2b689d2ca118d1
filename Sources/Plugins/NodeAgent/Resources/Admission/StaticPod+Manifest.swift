public import Basics
import Documents
import Kinds
public import Objects
public import PodRules
import Views

extension StaticPod {
    /// Reads a YAML or JSON manifest. `hash` makes the uid, which changes with the contents.
    public static func parse(
        _ manifest: Bytes, node: String, now: WallTime, hash: (Bytes) -> String
    ) throws -> Object {
        let document: JSON = try ConfigDocument.parse(manifest, allowsProse: true)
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

}
