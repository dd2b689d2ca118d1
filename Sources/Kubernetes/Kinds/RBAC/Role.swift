public import Objects

extension ResourceKind {
    public static let role: ResourceKind = ResourceKind(
        group: "rbac.authorization.k8s.io", version: "v1", kind: "Role", plural: "roles"
    ) { rules in
        rules.createsOnUpdate = true
        rules.name = NameRules.pathSegment
    }
}
