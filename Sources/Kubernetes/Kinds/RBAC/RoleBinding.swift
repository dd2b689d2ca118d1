public import Objects

extension ResourceKind {
    public static let roleBinding: ResourceKind = ResourceKind(
        group: "rbac.authorization.k8s.io", version: "v1", kind: "RoleBinding",
        plural: "rolebindings"
    ) { rules in
        rules.createsOnUpdate = true
        rules.name = NameRules.pathSegment
    }
}
