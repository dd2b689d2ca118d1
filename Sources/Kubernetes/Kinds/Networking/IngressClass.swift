public import Objects

extension ResourceKind {
    public static let ingressClass: ResourceKind = ResourceKind(
        group: "networking.k8s.io", version: "v1", kind: "IngressClass", plural: "ingressclasses",
        isNamespaced: false
    ) { rules in
        rules.generationFields = [["spec"]]
    }
}
