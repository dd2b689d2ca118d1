import Documents
public import Objects

extension ResourceKind {
    public static let clusterRoleBinding: ResourceKind = ResourceKind(
        group: "rbac.authorization.k8s.io", version: "v1", kind: "ClusterRoleBinding",
        plural: "clusterrolebindings", isNamespaced: false
    ) { rules in
        rules.createsOnUpdate = true
        rules.name = NameRules.pathSegment
        rules.useBindingRules(isNamespaced: false)
    }
}
