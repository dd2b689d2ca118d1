public import Objects

extension ResourceKind {
    public static let persistentVolume: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "PersistentVolume", plural: "persistentvolumes",
        shortNames: ["pv"], isNamespaced: false, subresources: [.status]
    ) { rules in
        rules.returnsDeletedObject = true
    }
}
