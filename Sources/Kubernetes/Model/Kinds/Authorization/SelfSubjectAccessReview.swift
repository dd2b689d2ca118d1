import Documents
public import Objects

extension ResourceKind {
    public static let selfSubjectAccessReview: ResourceKind = ResourceKind(
        group: "authorization.k8s.io", version: "v1", kind: "SelfSubjectAccessReview",
        plural: "selfsubjectaccessreviews", isNamespaced: false, verbs: ["create"],
        storage: .computed
    ) { rules in
        rules.validate = { $0["spec"].checkAccessReview(needsSubject: false) }
    }
}
