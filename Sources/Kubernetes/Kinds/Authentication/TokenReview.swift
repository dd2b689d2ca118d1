public import Objects

extension ResourceKind {
    public static let tokenReview: ResourceKind = ResourceKind(
        group: "authentication.k8s.io", version: "v1", kind: "TokenReview", plural: "tokenreviews",
        isNamespaced: false, verbs: ["create"], storage: .computed)
}
