public import Objects

extension ResourceKind {
    public static let priorityClass: ResourceKind = ResourceKind(
        group: "scheduling.k8s.io", version: "v1", kind: "PriorityClass", plural: "priorityclasses",
        shortNames: ["pc"], isNamespaced: false
    ) { rules in
        rules.generationFields = [["value"]]
    }
}
