public import Objects

extension ResourceKind {
    public static let csiNode: ResourceKind = ResourceKind(
        group: "storage.k8s.io", version: "v1", kind: "CSINode", plural: "csinodes",
        isNamespaced: false
    ) { rules in
        rules.allowsUnconditionalUpdate = false
        rules.returnsDeletedObject = true
    }
}
