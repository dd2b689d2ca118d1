public import Objects

extension ResourceKind {
    public static let runtimeClass: ResourceKind = ResourceKind(
        group: "node.k8s.io", version: "v1", kind: "RuntimeClass", plural: "runtimeclasses",
        isNamespaced: false
    ) { rules in
        rules.requiresQualifiedFinalizers = false
        rules.createsOnUpdate = true
        rules.allowsUnconditionalUpdate = false
    }
}
