public import Objects

extension ResourceKind {
    public static let resourceSlice: ResourceKind = ResourceKind(
        group: "resource.k8s.io", version: "v1", kind: "ResourceSlice", plural: "resourceslices",
        isNamespaced: false
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.returnsDeletedObject = true
    }
}
