public import Objects

extension ResourceKind {
    public static let storageClass: ResourceKind = ResourceKind(
        group: "storage.k8s.io", version: "v1", kind: "StorageClass", plural: "storageclasses",
        shortNames: ["sc"], isNamespaced: false
    ) { rules in
        rules.returnsDeletedObject = true
    }
}
