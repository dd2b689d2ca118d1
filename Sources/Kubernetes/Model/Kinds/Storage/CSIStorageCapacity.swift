import Documents
public import Objects

extension ResourceKind {
    public static let csiStorageCapacity: ResourceKind = ResourceKind(
        group: "storage.k8s.io", version: "v1", kind: "CSIStorageCapacity",
        plural: "csistoragecapacities"
    ) { rules in
        rules.allowsUnconditionalUpdate = false
        rules.validate = { capacity in
            capacity["nodeTopology"].checkSelector()
            capacity["storageClassName"].check(NameRules.dnsSubdomain)
            capacity["capacity"].checkQuantity()
        }
        rules.validateUpdate = { $0.immutable(["nodeTopology", "storageClassName"], $1.old) }
    }
}
