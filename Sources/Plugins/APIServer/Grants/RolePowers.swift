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

    var entersPods: Bool {
        ["exec", "attach"].contains { allows(["create", "get"], .pod, subresource: $0) }
    }

    /// Whether it gets the powers of the ServiceAccounts in the namespace in which it is bound.
    var actsAsAccounts: Bool {
        makesPods || entersPods || allows(["impersonate"], .serviceAccount)
            || allows(["create"], .serviceAccount, subresource: "token")
            || allows(["create"], .secret) && allows(["get", "list", "watch"], .secret)
    }

    /// In kube-system, a Secret that it reads or writes can be a bootstrap token.
    var reachesSecrets: Bool {
        allows(["get", "list", "watch", "create", "update", "patch"], .secret)
    }

    /// Whether it amounts to root in other ways than by pods, if it is bound in the whole cluster.
    var controlsCluster: Bool {
        let writes: [String] = ["create", "update", "patch"]
        let admission: String = "admissionregistration.k8s.io"
        let powers: [(verbs: [String], group: String, resource: String, subresource: String)] = [
            (["impersonate"], "", "users", ""), (["impersonate"], "", "groups", ""),
            (["create", "get"], "", "nodes", "proxy"), (writes, "", "persistentvolumes", ""),
            (["escalate"], "rbac.authorization.k8s.io", "clusterroles", ""),
            (writes, admission, "mutatingwebhookconfigurations", ""),
            (writes, admission, "mutatingadmissionpolicies", ""),
            (writes, "certificates.k8s.io", "certificatesigningrequests", "approval"),
        ]
        return powers.contains { allows($0.verbs, $0.group, $0.resource, $0.subresource) }
    }

    private var widensItself: Bool {
        allows(["bind"], .clusterRole) || allows(["bind", "escalate"], .role)
    }

    private func allows(_ verbs: [String], _ kind: ResourceKind, subresource: String = "") -> Bool {
        allows(verbs, kind.group, kind.plural, subresource)
    }

    /// A rule for some names counts too: one Deployment is enough to run any pod.
    private func allows(
        _ verbs: [String], _ group: String, _ resource: String, _ subresource: String
    ) -> Bool {
        rules.contains { rule in
            let parsed = PolicyRule(rule.json)
            return verbs.contains { verb in
                parsed.allows(
                    AccessRequest(
                        verb: verb, group: group, resource: resource,
                        subresource: subresource, name: rule.resourceNames.first ?? ""))
            }
        }
    }
}
