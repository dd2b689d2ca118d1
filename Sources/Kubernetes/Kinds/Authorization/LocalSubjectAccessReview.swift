public import Objects

extension ResourceKind {
    public static let localSubjectAccessReview: ResourceKind = ResourceKind(
        group: "authorization.k8s.io", version: "v1", kind: "LocalSubjectAccessReview",
        plural: "localsubjectaccessreviews", verbs: ["create"], storage: .computed)
}
