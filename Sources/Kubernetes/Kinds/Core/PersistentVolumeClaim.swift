public import Objects

extension ResourceKind {
    public static let persistentVolumeClaim: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "PersistentVolumeClaim", plural: "persistentvolumeclaims",
        shortNames: ["pvc"], subresources: [.status]
    ) { rules in
        rules.returnsDeletedObject = true
    }
}
