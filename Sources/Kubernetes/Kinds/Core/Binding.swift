public import Objects

extension ResourceKind {
    public static let binding: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Binding", plural: "bindings", verbs: ["create"],
        storage: .computed)
}
