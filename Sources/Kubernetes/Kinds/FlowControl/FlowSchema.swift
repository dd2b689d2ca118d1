public import Objects

extension ResourceKind {
    public static let flowSchema: ResourceKind = ResourceKind(
        group: "flowcontrol.apiserver.k8s.io", version: "v1", kind: "FlowSchema",
        plural: "flowschemas", isNamespaced: false, subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
    }
}
