import Documents
public import Objects

extension ResourceKind {
    public static let tokenReview: ResourceKind = ResourceKind(
        group: "authentication.k8s.io", version: "v1", kind: "TokenReview", plural: "tokenreviews",
        isNamespaced: false, verbs: ["create"], storage: .computed
    ) { rules in
        rules.validate = { $0["spec"]["token"].require() }
    }
}
