import Documents
public import Identity
import Kinds
public import Objects
import Views

/// All roles and bindings, indexed by namespace and subject.
///
/// A binding only names its role, so a change of either touches no other object's entries.
public struct RBACPolicy: Sendable {
    public static let kinds: [ResourceKind] = [
        .clusterRole, .clusterRoleBinding, .role, .roleBinding,
    ]

    private final class Binding: Sendable {
        let name: String
        let role: ExactString
        let isOfClusterRole: Bool
        let reason: String

        init(_ object: Object) {
            let reference: RBACV1.RoleRef = RBACV1.RoleBinding(object).roleRef
            name = object.name
            role = ExactString(reference.name)
            isOfClusterRole = reference.kind == "ClusterRole"
            reason =
                "RBAC: allowed by \(object.kind.kind) \"\(object.name)\" "
                + "of \(reference.kind) \"\(reference.name)\""
        }
    }

    /// One namespace, or the cluster. Swift equates strings that differ in their bytes; the names
    /// of subjects and roles must not.
    private struct Scope: Sendable {
        var roles: [ExactString: [PolicyRule]] = [:]
        /// A subject's bindings are sorted by name, so that all servers give the same reason.
        var users: [ExactString: [Binding]] = [:]
        var groups: [ExactString: [Binding]] = [:]

        var isEmpty: Bool { roles.isEmpty && users.isEmpty && groups.isEmpty }

        mutating func set(_ object: Object, isPresent: Bool) {
            if object.kind == .role || object.kind == .clusterRole {
                roles[ExactString(object.name)] = isPresent ? PolicyRule.all(of: object.json) : nil
                return
            }
            let binding = Binding(object)
            for subject in RBACV1.RoleBinding(object).subjects {
                switch subject.kind {
                case "Group": Self.set(binding, isPresent, in: &groups[ExactString(subject.name)])
                case "User": Self.set(binding, isPresent, in: &users[ExactString(subject.name)])
                case "ServiceAccount":
                    let account: UserInfo = .serviceAccount(
                        namespace: subject.namespace.isEmpty ? object.namespace : subject.namespace,
                        name: subject.name)
                    Self.set(binding, isPresent, in: &users[ExactString(account.name)])
                default: continue
                }
            }
        }

        private static func set(_ binding: Binding, _ isPresent: Bool, in entry: inout [Binding]?) {
            var list: [Binding] = entry.take() ?? []
            var (place, end): (Int, Int) = (0, list.count)
            while place < end {
                let middle: Int = (place + end) / 2
                if list[middle].name.utf8.lexicographicallyPrecedes(binding.name.utf8) {
                    place = middle + 1
                } else {
                    end = middle
                }
            }
            if place < list.count, list[place].name.hasSameBytes(as: binding.name) {
                list.remove(at: place)
            }
            if isPresent { list.insert(binding, at: place) }
            if !list.isEmpty { entry = list }
        }
    }

    private var cluster: Scope = Scope()
    private var namespaces: [String: Scope] = [:]

    /// Grants nothing.
    public init() {}

    /// Takes a change of one object of `kinds`. `old` must be what was last given for it.
    public mutating func replace(_ old: Object?, with new: Object?) {
        if let old { set(old, isPresent: false) }
        if let new { set(new, isPresent: true) }
    }

    private mutating func set(_ object: Object, isPresent: Bool) {
        guard object.kind.isNamespaced else { return cluster.set(object, isPresent: isPresent) }
        namespaces[object.namespace, default: Scope()].set(object, isPresent: isPresent)
        if namespaces[object.namespace]?.isEmpty == true { namespaces[object.namespace] = nil }
    }

    /// Why the request is allowed; nil if it is not. Reads only the user's own bindings.
    public func reason(allowing user: UserInfo, _ request: AccessRequest) -> String? {
        if user.isMaster { return "member of system:masters" }
        return firstBinding(of: user, in: request.namespace) { rules in
            rules.contains { $0.allows(request) }
        }?.reason
    }

    /// Whether the request, which has no name, is allowed whatever name it is given.
    func allows(_ user: UserInfo, onAnyName request: AccessRequest) -> Bool {
        firstBinding(of: user, in: request.namespace) { rules in
            rules.contains { $0.covers(request) }
        } != nil
    }

    /// Everything that a user may do in a namespace.
    public func rules(of user: UserInfo, in namespace: String) -> [PolicyRule] {
        var all: [PolicyRule] = []
        _ = firstBinding(of: user, in: namespace) { rules in
            all += rules
            return false
        }
        return all
    }

    private func firstBinding(
        of user: UserInfo, in namespace: String, where matches: ([PolicyRule]) -> Bool
    ) -> Binding? {
        let local: Scope? = namespace.isEmpty ? nil : namespaces[namespace]
        for index in -1..<user.groups.count {
            let subject = ExactString(index < 0 ? user.name : user.groups[index])
            for pass in 0..<2 {
                guard let scope: Scope = pass == 0 ? local : cluster,
                    let bindings = index < 0 ? scope.users[subject] : scope.groups[subject]
                else { continue }
                for binding in bindings {
                    let roles = binding.isOfClusterRole ? cluster.roles : scope.roles
                    if let rules = roles[binding.role], matches(rules) { return binding }
                }
            }
        }
        return nil
    }
}
