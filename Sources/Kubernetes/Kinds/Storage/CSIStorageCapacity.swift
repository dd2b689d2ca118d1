public import Objects

extension ResourceKind {
    public static let csiStorageCapacity: ResourceKind = ResourceKind(
        group: "storage.k8s.io", version: "v1", kind: "CSIStorageCapacity",
        plural: "csistoragecapacities"
    ) { rules in
        rules.allowsUnconditionalUpdate = false
    }
}
