public import Documents
public import Identity
import Views

/// One rule of a Role or ClusterRole.
public struct PolicyRule: Sendable {
    public let json: JSON
    private let verbs: [String]
    private let groups: [String]
    private let resources: [String]
    private let names: [String]
    let paths: [String]

    public init(_ json: JSON) {
        let rule = RBACV1.PolicyRule(json)
        self.json = json
        verbs = rule.verbs
        groups = rule.apiGroups
        resources = rule.resources
        names = rule.resourceNames
        paths = rule.nonResourceURLs
    }

    /// The rules of a Role or ClusterRole.
    static func all(of role: JSON) -> [PolicyRule] {
        RBACV1.Role(role).rules.map { PolicyRule($0.json) }
    }

    public func allows(_ request: AccessRequest) -> Bool {
        guard verbs.contains(request.verb) || verbs.contains("*") else { return false }
        if let path = request.path {
            return paths.contains { $0.hasSuffix("*") ? path.hasPrefix($0.dropLast()) : path == $0 }
        }
        guard groups.contains(request.group) || groups.contains("*"),
            names.isEmpty || names.contains(request.name)
        else { return false }
        if resources.contains(request.fullResource) || resources.contains("*") { return true }
        return !request.subresource.isEmpty && resources.contains("*/" + request.subresource)
    }

    /// Whether the rule includes a permission from `forEachPermission`, where no name means all.
    func covers(_ permission: AccessRequest) -> Bool {
        (names.isEmpty || !permission.name.isEmpty) && allows(permission)
    }

    /// Visits the single permissions that the rule grants, until `visit` returns false.
    /// A wildcard stays a literal `*`, which only a wildcard covers.
    func forEachPermission(_ visit: (AccessRequest) -> Bool) {
        for verb in verbs {
            for path in paths where !visit(AccessRequest(verb: verb, path: path)) { return }
            for group in groups where !resources.isEmpty {
                for resource in resources {
                    var request = AccessRequest(verb: verb, group: group, resource: resource)
                    if let slash = resource.dropLast().firstIndex(of: "/") {
                        request.resource = String(resource[..<slash])
                        request.subresource = String(resource[slash...].dropFirst())
                    }
                    for name in names.isEmpty ? [""] : names {
                        request.name = name
                        guard visit(request) else { return }
                    }
                }
            }
        }
    }
}
