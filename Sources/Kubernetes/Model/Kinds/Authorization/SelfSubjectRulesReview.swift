public import Objects

extension ResourceKind {
    public static let selfSubjectRulesReview: ResourceKind = ResourceKind(
        group: "authorization.k8s.io", version: "v1", kind: "SelfSubjectRulesReview",
        plural: "selfsubjectrulesreviews", isNamespaced: false, verbs: ["create"],
        storage: .computed)
}
