import Documents
public import Identity
import Kinds
public import Objects
import Views

/// All roles and bindings, indexed by subject and namespace.
public struct RBACPolicy: Sendable {
    public static let kinds: [ResourceKind] = [
        .clusterRole, .clusterRoleBinding, .role, .roleBinding,
    ]

    private struct Grant: Sendable {
        let subject: String
        let rules: [PolicyRule]
        let reason: String
    }

    /// By namespace; the empty one is the cluster scope.
    private typealias Grants = [String: [Grant]]

    private var users: [String: Grants] = [:]
    private var groups: [String: Grants] = [:]
    /// By namespace and name.
    private var roles: [String: [String: [PolicyRule]]] = [:]

    public init(_ objects: [Object]) {
        for role in objects where role.kind == .role || role.kind == .clusterRole {
            roles[role.namespace, default: [:]][role.name] = PolicyRule.all(of: role.json)
        }
        for object in objects
        where object.kind == .roleBinding || object.kind == .clusterRoleBinding {
            add(object)
        }
    }

    private mutating func add(_ object: Object) {
        let binding = RBACV1.RoleBinding(object)
        let scope: String = object.namespace
        let role: RBACV1.RoleRef = binding.roleRef
        guard let rules = rules(of: role, in: scope) else { return }
        let reason =
            "RBAC: allowed by \(object.kind.kind) \"\(object.name)\" "
            + "of \(role.kind) \"\(role.name)\""
        for subject in binding.subjects {
            var name: String = subject.name
            if subject.kind == "ServiceAccount" {
                let namespace: String = subject.namespace.isEmpty ? scope : subject.namespace
                name = UserInfo.serviceAccount(namespace: namespace, name: name).name
            }
            let grant = Grant(subject: name, rules: rules, reason: reason)
            switch subject.kind {
            case "Group": groups[name, default: [:]][scope, default: []].append(grant)
            case "User", "ServiceAccount":
                users[name, default: [:]][scope, default: []].append(grant)
            default: continue
            }
        }
    }

    /// Nil if the role does not exist.
    private func rules(of role: RBACV1.RoleRef, in namespace: String) -> [PolicyRule]? {
        roles[role.kind == "ClusterRole" ? "" : namespace]?[role.name]
    }

    /// Why the request is allowed; nil if it is not.
    public func reason(allowing user: UserInfo, _ request: AccessRequest) -> String? {
        if user.isMaster { return "member of " + UserInfo.mastersGroup }
        return firstGrant(of: user, in: request.namespace) { grant in
            grant.rules.contains { $0.allows(request) }
        }?.reason
    }

    /// Whether the request, which has no name, is allowed whatever name it is given.
    func allows(_ user: UserInfo, onAnyName request: AccessRequest) -> Bool {
        firstGrant(of: user, in: request.namespace) { grant in
            grant.rules.contains { $0.covers(request) }
        } != nil
    }

    /// Everything that a user may do in a namespace.
    public func rules(of user: UserInfo, in namespace: String) -> [PolicyRule] {
        var rules: [PolicyRule] = []
        _ = firstGrant(of: user, in: namespace) { grant in
            rules += grant.rules
            return false
        }
        return rules
    }

    private func firstGrant(
        of user: UserInfo, in namespace: String, where matches: (Grant) -> Bool
    ) -> Grant? {
        for index in -1..<user.groups.count {
            let subject: String = index < 0 ? user.name : user.groups[index]
            guard let grants = index < 0 ? users[subject] : groups[subject] else { continue }
            for scope in namespace.isEmpty ? [""] : [namespace, ""] {
                // Swift equates strings that differ in their bytes; subjects must not.
                for grant in grants[scope] ?? []
                where JSON.string(grant.subject) == .string(subject) && matches(grant) {
                    return grant
                }
            }
        }
        return nil
    }
}
