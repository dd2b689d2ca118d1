import Admission
import Documents
import Identity
import Kinds
import Objects
import RBAC
import Views

/// What a role lets its holder do that can lead to root on a node.
struct RolePowers {
    private var rules: [RBACV1.PolicyRule] = []

    /// Follows aggregation itself, because the controller may not have filled in the rules yet.
    init(_ role: Object, among clusterRoles: [Object]) {
        var pending: [Object] = [role]
        var seen: Set<String> = []
        while let next: Object = pending.popLast() {
            let view = RBACV1.ClusterRole(next)
            rules += view.rules
            for stored in view.aggregationRule.clusterRoleSelectors {
                let selector = LabelSelector(stored: stored.json)
                pending += clusterRoles.filter {
                    selector.matches(labels: RBACV1.ClusterRole($0).metadata.storedLabels)
                        && seen.insert($0.name).inserted
                }
            }
        }
    }

    /// Whether it is an administrator's role, of which nobody expects a limit.
    var isUnlimited: Bool {
        let everything = AccessRequest(verb: "*", group: "*", resource: "*")
        return rules.contains { PolicyRule($0.json).allows(everything) }
    }

    /// Whether it decides what a pod runs, directly or through a workload.
    var makesPods: Bool {
        let kinds: [ResourceKind] = BaselineLevel.workloads + [.pod]
        return widensItself
            || allows(["update", "patch"], .pod, subresource: "ephemeralcontainers")
            || kinds.contains { $0 != .podTemplate && allows(["create", "update", "patch"], $0) }
    }

    /// Whether it can change the labels of the namespace in which it is bound.
    var changesLevel: Bool {
        widensItself
            || ["", "status", "finalize"].contains {
                allows(["update", "patch"], .namespace, subresource: $0)
            }
    }

    private var widensItself: Bool {
        allows(["bind"], .clusterRole) || allows(["bind", "escalate"], .role)
    }

    /// A rule for some names counts too: one Deployment is enough to run any pod.
    private func allows(_ verbs: [String], _ kind: ResourceKind, subresource: String = "") -> Bool {
        rules.contains { rule in
            let parsed = PolicyRule(rule.json)
            return verbs.contains { verb in
                parsed.allows(
                    AccessRequest(
                        verb: verb, group: kind.group, resource: kind.plural,
                        subresource: subresource, name: rule.resourceNames.first ?? ""))
            }
        }
    }
}
