public import Objects

extension ResourceKind {
    public static let csiDriver: ResourceKind = ResourceKind(
        group: "storage.k8s.io", version: "v1", kind: "CSIDriver", plural: "csidrivers",
        isNamespaced: false
    ) { rules in
        rules.allowsUnconditionalUpdate = false
        rules.returnsDeletedObject = true
    }
}
