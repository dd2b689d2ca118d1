public import Objects

extension ResourceKind {
    public static let deviceClass: ResourceKind = ResourceKind(
        group: "resource.k8s.io", version: "v1", kind: "DeviceClass", plural: "deviceclasses",
        isNamespaced: false
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.returnsDeletedObject = true
    }
}
