import Documents
import Kinds
package import Objects

/// Removes from an object the metadata that the network process does not read. Pure.
///
/// Code in that process that starts to read another label, annotation or field of the metadata
/// must name it here.
package struct ObjectTrimmer: Sendable {
    private static let fields: Set<String> = [
        "name", "namespace", "uid", "generation", "creationTimestamp", "deletionTimestamp",
    ]
    private static let annotationPrefixes: [String] = [
        "martlet.io/", "kubernetes.io/ingress.class", "ingressclass.kubernetes.io/",
        "service.beta.kubernetes.io/load-balancer-source-ranges", "metallb.io/",
        "metallb.universe.tf/",
    ]
    private static let labelPrefixes: [String] = [
        "kubernetes.io/service-name", "service.kubernetes.io/",
    ]
    /// Selectors may name any label of these.
    private static let selectable: [ResourceKind] = [.pod, .namespace, .node]

    private let annotationPrefixes: [String]
    /// Whether the ingress would let more clients in, or trust more backends, without the object.
    let guardsRoutes: @Sendable (Object) -> Bool

    /// `annotationPrefixes` are those of the ingress controllers.
    package init(annotationPrefixes: [String], guardsRoutes: @escaping @Sendable (Object) -> Bool) {
        self.annotationPrefixes = Self.annotationPrefixes + annotationPrefixes
        self.guardsRoutes = guardsRoutes
    }

    package func trimmed(_ whole: Object) -> Object {
        let given: JSON = whole.metadata
        var kept: JSONObject = given.objectValue ?? JSONObject()
        kept.removeAll { !Self.fields.contains($0.key) }
        kept["annotations"] = Self.members(of: given["annotations"], in: annotationPrefixes)
        kept["labels"] =
            Self.selectable.contains(whole.kind)
            ? given["labels"] : Self.members(of: given["labels"], in: Self.labelPrefixes)
        // Without a finalizer, a plan would remove a terminating object instead of updating it.
        if let first: JSON = given["finalizers"]?.elements.first { kept["finalizers"] = [first] }
        if whole.kind == .service,
            let owner = given["ownerReferences"]?.elements.first(where: { $0["controller"] == true }
            )
        {
            kept["ownerReferences"] = [owner]
        }
        var object: Object = whole
        object.json["metadata"] = .object(kept)
        return object
    }

    private static func members(of map: JSON?, in prefixes: [String]) -> JSON? {
        guard var members: JSONObject = map?.objectValue else { return nil }
        members.removeAll { member in !prefixes.contains { member.key.hasPrefix($0) } }
        return members.isEmpty ? nil : .object(members)
    }
}
