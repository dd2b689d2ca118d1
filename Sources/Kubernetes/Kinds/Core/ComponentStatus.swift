public import Objects

extension ResourceKind {
    public static let componentStatus: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "ComponentStatus", plural: "componentstatuses",
        shortNames: ["cs"], isNamespaced: false, verbs: ["get", "list"], storage: .computed)
}
