import Documents
public import Objects

extension ResourceKind {
    public static let clusterRole: ResourceKind = ResourceKind(
        group: "rbac.authorization.k8s.io", version: "v1", kind: "ClusterRole",
        plural: "clusterroles", isNamespaced: false
    ) { rules in
        rules.createsOnUpdate = true
        rules.name = NameRules.pathSegment
        rules.validate = { role in
            role["rules"].checkPolicyRules(isNamespaced: false)
            guard let selectors: Field = role["aggregationRule"].present?["clusterRoleSelectors"]
            else { return }
            selectors.require()
            for selector in selectors.items {
                let before: Int = selector.errorCount
                selector.checkSelector()
                if selector.errorCount > before { selector.invalid("invalid label selector") }
            }
        }
    }
}
