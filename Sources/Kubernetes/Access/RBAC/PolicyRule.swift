public import Documents
public import Identity
import Views

/// One rule of a Role or ClusterRole.
public final class PolicyRule: Sendable {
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

    /// Whether the rule grants the request. Names compare by their bytes. Does not allocate.
    public func allows(_ request: AccessRequest) -> Bool {
        guard Self.includes(verbs, request.verb) else { return false }
        if let path = request.path {
            return paths.contains {
                $0.utf8.last == UInt8(ascii: "*")
                    ? path.utf8.starts(with: $0.utf8.dropLast()) : path.hasSameBytes(as: $0)
            }
        }
        guard Self.includes(groups, request.group),
            names.isEmpty || names.contains(where: { $0.hasSameBytes(as: request.name) })
        else { return false }
        if request.subresource.isEmpty { return Self.includes(resources, request.resource) }
        return resources.contains {
            $0.hasSameBytes(as: "*") || Self.joins($0, request.resource, request.subresource)
                || Self.joins($0, "*", request.subresource)
        }
    }

    private static func includes(_ list: [String], _ name: String) -> Bool {
        list.contains { $0.hasSameBytes(as: name) || $0.hasSameBytes(as: "*") }
    }

    /// Whether the text is `first/second`.
    private static func joins(_ text: String, _ first: String, _ second: String) -> Bool {
        guard text.utf8.count == first.utf8.count + 1 + second.utf8.count,
            text.utf8.starts(with: first.utf8)
        else { return false }
        let rest: Substring.UTF8View = text.utf8.dropFirst(first.utf8.count)
        return rest.first == UInt8(ascii: "/") && rest.dropFirst().elementsEqual(second.utf8)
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
