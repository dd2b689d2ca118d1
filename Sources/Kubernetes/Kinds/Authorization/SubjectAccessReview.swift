public import Objects

extension ResourceKind {
    public static let subjectAccessReview: ResourceKind = ResourceKind(
        group: "authorization.k8s.io", version: "v1", kind: "SubjectAccessReview",
        plural: "subjectaccessreviews", isNamespaced: false, verbs: ["create"], storage: .computed)
}
