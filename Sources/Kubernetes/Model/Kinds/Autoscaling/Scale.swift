public import Documents
public import Objects

extension Object {
    /// Its `scale` subresource.
    public var scale: JSON {
        var metadata: JSON = [
            "name": .string(name), "namespace": .string(namespace),
            "uid": .string(uid), "resourceVersion": .string(String(revision)),
        ]
        metadata["creationTimestamp"] = self.metadata["creationTimestamp"]
        if !kind.isNamespaced { metadata["namespace"] = nil }
        let paths: ScalePaths = kind.rules.scale
        var status: JSON = ["replicas": json[path: paths.statusReplicas] ?? 0]
        var terms: JSON? = spec["selector"]
        if kind == .replicationController { terms = ["matchLabels": terms ?? [:]] }
        if kind.custom != nil {
            status["selector"] = paths.selectorText.flatMap { json[path: $0] }
        } else if let selector = try? LabelSelector(object: terms) {
            status["selector"] = .string(selector.description)
        }
        return [
            "kind": "Scale", "apiVersion": "autoscaling/v1", "metadata": metadata,
            "spec": ["replicas": json[path: paths.specReplicas] ?? 0], "status": status,
        ]
    }
}
