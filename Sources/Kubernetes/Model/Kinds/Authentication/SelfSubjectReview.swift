public import Objects

extension ResourceKind {
    public static let selfSubjectReview: ResourceKind = ResourceKind(
        group: "authentication.k8s.io", version: "v1", kind: "SelfSubjectReview",
        plural: "selfsubjectreviews", isNamespaced: false, verbs: ["create"], storage: .computed)
}
