public import Objects

extension ResourceKind {
    public static let volumeAttributesClass: ResourceKind = ResourceKind(
        group: "storage.k8s.io", version: "v1", kind: "VolumeAttributesClass",
        plural: "volumeattributesclasses", shortNames: ["vac"], isNamespaced: false
    ) { rules in
        rules.returnsDeletedObject = true
    }
}
