public import Objects

extension ResourceKind {
    public static let priorityLevelConfiguration: ResourceKind = ResourceKind(
        group: "flowcontrol.apiserver.k8s.io", version: "v1", kind: "PriorityLevelConfiguration",
        plural: "prioritylevelconfigurations", isNamespaced: false, subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
    }
}
