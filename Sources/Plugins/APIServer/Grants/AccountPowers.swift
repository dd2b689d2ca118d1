import Admission
import Kinds
import Objects
import Rewinding
import Views

/// Whoever can make a pod can run it as any ServiceAccount of the namespace, and so has the powers
/// of them all. This finds those that lead to root on a node.
struct AccountPowers {
    private let bindings: [Object]
    private let clusterRoles: [Object]
    private let roles: [Object]
    /// The namespaces that admit no privileged pod, once the grant is made.
    private let confined: Set<String>

    init(
        bindings: [Object], clusterRoles: [Object], roles: [Object], namespaces: [Object],
        granted: [String]
    ) {
        (self.bindings, self.clusterRoles, self.roles) = (bindings, clusterRoles, roles)
        confined = Set(
            namespaces.filter { namespace in
                namespace.label(BaselineLevel.label).map { $0 != "privileged" }
                    ?? granted.contains(namespace.name)
            }.map(\.name))
    }

    /// How the accounts of a namespace, or those that they can act as, get past its level.
    func escape(from namespace: String) -> String? {
        var pending: [String] = [namespace]
        var reached: Set<String> = [namespace]
        while let home: String = pending.popLast() {
            for binding in bindings {
                guard let holder: String = Self.holder(of: binding, in: home),
                    let powers: RolePowers = powers(of: binding)
                else { continue }
                let place: String = binding.namespace
                if let power: String = escape(with: powers, in: place) {
                    return "\(holder) can \(power), through \(ObjectName(binding))"
                }
                if !place.isEmpty, powers.actsAsAccounts, reached.insert(place).inserted {
                    pending.append(place)
                }
            }
        }
        return nil
    }

    /// - Parameter place: the binding's namespace, which is empty for a ClusterRoleBinding.
    private func escape(with powers: RolePowers, in place: String) -> String? {
        let scope: String = place.isEmpty ? "any namespace" : "the namespace \(place)"
        if !confined.contains(place), powers.makesPods || powers.entersPods {
            return "\(powers.makesPods ? "make" : "enter") pods in \(scope)"
        }
        if confined.contains(place) || place.isEmpty, powers.changesLevel {
            return "remove the Pod Security level of \(scope)"
        }
        if place.isEmpty || place == "kube-system", powers.reachesSecrets || powers.actsAsAccounts {
            return "get the credentials in \(scope)"
        }
        return place.isEmpty && powers.controlsCluster ? "take over the cluster" : nil
    }

    private func powers(of binding: Object) -> RolePowers? {
        let reference = RBACV1.RoleBinding(binding).roleRef
        let role: Object? =
            reference.kind == "Role"
            ? roles.first { $0.namespace == binding.namespace && $0.name == reference.name }
            : clusterRoles.first { $0.name == reference.name }
        return role.map { RolePowers($0, among: clusterRoles) }
    }

    /// Describes the first subject that includes an account of the namespace.
    private static func holder(of binding: Object, in namespace: String) -> String? {
        let user: String = "system:serviceaccount:\(namespace):"
        let groups: [String] = [
            "system:authenticated", "system:serviceaccounts", "system:serviceaccounts:\(namespace)",
        ]
        for subject in RBACV1.RoleBinding(binding).subjects {
            let home: String = subject.namespace.isEmpty ? binding.namespace : subject.namespace
            switch subject.kind {
            case "ServiceAccount" where home == namespace,
                "User" where subject.name.hasPrefix(user):
                return "the ServiceAccount \(subject.name.trimmingPrefix(user)) in \(namespace)"
            case "Group" where groups.contains(subject.name):
                return "every ServiceAccount in \(namespace)"
            default: continue
            }
        }
        return nil
    }
}
