import Documents
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import Views

/// Users grant only the permissions that they hold, unless they may `escalate` or `bind`.
struct EscalationCheck: ValidatingAdmission {
    /// A rule grants the product of its lists, so a small request can name very many permissions.
    private static let permissionsMax = 50_000
    private static let everything: [PolicyRule] = [
        PolicyRule(["verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]]),
        PolicyRule(["verbs": ["*"], "nonResourceURLs": ["*"]]),
    ]

    let authorizer: ClusterAuthorizer

    func handles(_ request: AdmissionRequest) -> Bool {
        request.operation != .delete && RBACPolicy.kinds.contains(request.kind)
            && !request.user.isMaster
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        if let old = request.old, Self.substance(old.json) == Self.substance(request.object) {
            return
        }
        let held: [PolicyRule] = try await authorizer.policy(.current)
            .rules(of: request.user, in: request.namespace)
        let role: RBACV1.RoleRef = RBACV1.RoleBinding(request.object).roleRef
        let isBinding: Bool = request.kind == .roleBinding || request.kind == .clusterRoleBinding
        var roleKind: ResourceKind = request.kind
        if isBinding { roleKind = role.kind == "ClusterRole" ? .clusterRole : .role }
        let exemption = AccessRequest(
            verb: isBinding ? "bind" : "escalate", group: roleKind.group, resource: roleKind.plural,
            namespace: request.namespace, name: isBinding ? role.name : request.name)
        if try await authorizer.decide(request.user, exemption).verdict == .allow { return }
        var granted: [PolicyRule] = PolicyRule.all(of: request.object)
        if isBinding {
            guard
                let found = try await session.object(
                    roleKind, namespace: request.namespace, name: role.name)
            else {
                throw .notFound(roleKind, role.name)
            }
            granted = PolicyRule.all(of: found.json)
        } else if Self.aggregates(request.object) || Self.aggregates(request.old?.json ?? .null) {
            granted = Self.everything
        }
        try require(granted, within: held, request)
    }

    private func require(
        _ granted: [PolicyRule], within held: [PolicyRule], _ request: AdmissionRequest
    ) throws(APIError) {
        var missing: [String] = []
        var count = 0
        for rule in granted where missing.count < 10 && count <= Self.permissionsMax {
            rule.forEachPermission { permission in
                count += 1
                if !held.contains(where: { $0.covers(permission) }) {
                    let group: String = permission.group.isEmpty ? "" : "." + permission.group
                    let target: String = permission.path ?? permission.fullResource + group
                    missing.append("\(permission.verb) \(target)")
                }
                return missing.count < 10 && count <= Self.permissionsMax
            }
        }
        if !missing.isEmpty {
            throw request.forbidden(
                "user \"\(request.user.name)\" is attempting to grant RBAC permissions not "
                    + "currently held: \(missing.joined(separator: ", "))")
        }
        if count > Self.permissionsMax {
            throw request.forbidden(
                "granting more than \(Self.permissionsMax) permissions needs escalate or bind")
        }
    }

    private static func aggregates(_ json: JSON) -> Bool {
        RBACV1.ClusterRole(json).aggregationRule.exists
    }

    /// Without the fields that a garbage collector changes. Labels count: they drive aggregation.
    private static func substance(_ json: JSON) -> JSON {
        var object = MetaV1.PartialObjectMetadata(json)
        object.metadata.finalizers = []
        object.metadata.ownerReferences = []
        object.metadata.managedFields = []
        return object.json
    }
}
