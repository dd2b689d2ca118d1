import Documents
public import Objects

extension ResourceKind {
    public static let localSubjectAccessReview: ResourceKind = ResourceKind(
        group: "authorization.k8s.io", version: "v1", kind: "LocalSubjectAccessReview",
        plural: "localsubjectaccessreviews", verbs: ["create"], storage: .computed
    ) { rules in
        rules.validate = { review in
            let spec: Field = review["spec"]
            spec.checkAccessReview(needsSubject: true)
            spec["nonResourceAttributes"].present?.invalid("not allowed in a namespaced review")
            guard let namespace: Field = review["metadata"]["namespace"].present,
                let asked: Field = spec["resourceAttributes"].present?["namespace"]
            else { return }
            if asked.text != namespace.text { asked.invalid("must match metadata.namespace") }
        }
    }
}
