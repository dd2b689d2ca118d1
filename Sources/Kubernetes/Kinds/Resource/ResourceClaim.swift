public import Objects

extension ResourceKind {
    public static let resourceClaim: ResourceKind = ResourceKind(
        group: "resource.k8s.io", version: "v1", kind: "ResourceClaim", plural: "resourceclaims",
        subresources: [.status]
    ) { rules in
        rules.returnsDeletedObject = true
    }
}
