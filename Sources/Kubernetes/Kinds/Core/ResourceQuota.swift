public import Objects

extension ResourceKind {
    public static let resourceQuota: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "ResourceQuota", plural: "resourcequotas",
        shortNames: ["quota"], subresources: [.status]
    ) { rules in
        rules.returnsDeletedObject = true
    }
}
