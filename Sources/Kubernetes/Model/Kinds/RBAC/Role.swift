import Documents
public import Objects

extension ResourceKind {
    public static let role: ResourceKind = ResourceKind(
        group: "rbac.authorization.k8s.io", version: "v1", kind: "Role", plural: "roles"
    ) { rules in
        rules.createsOnUpdate = true
        rules.name = NameRules.pathSegment
        rules.validate = { $0["rules"].checkPolicyRules(isNamespaced: true) }
    }
}

extension ValidatedField {
    func checkPolicyRules(isNamespaced: Bool) {
        for rule in items {
            rule["verbs"].require()
            let urls: Field = rule["nonResourceURLs"]
            if urls.isEmpty {
                rule.requireAll("apiGroups", "resources")
            } else if isNamespaced {
                urls.invalid("only a ClusterRole can grant URLs")
            } else if ["apiGroups", "resources", "resourceNames"].contains(where: {
                !rule[$0].isEmpty
            }) {
                urls.invalid("a rule grants either resources or URLs")
            }
        }
    }
}
