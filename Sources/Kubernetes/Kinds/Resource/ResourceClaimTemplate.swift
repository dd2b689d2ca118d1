public import Objects

extension ResourceKind {
    public static let resourceClaimTemplate: ResourceKind = ResourceKind(
        group: "resource.k8s.io", version: "v1", kind: "ResourceClaimTemplate",
        plural: "resourceclaimtemplates"
    ) { rules in
        rules.returnsDeletedObject = true
    }
}
