import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// Gives a ClusterRole with an aggregation rule the rules of the ClusterRoles that it selects.
struct ClusterRoleAggregator: Reconciler {
    private static let key = ObjectReference(.clusterRole, namespace: "", name: "")

    let component = "clusterrole-aggregation-controller"

    init() {}

    var observedKinds: [ResourceKind]? { [.clusterRole] }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .clusterRole { dirty.mark(Self.key) }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        let roles: [Object] = context.view.all(.clusterRole)
        var selected: [Int: [Int]] = [:]
        for (index, role) in roles.enumerated() {
            guard let rule = RBACV1.ClusterRole(role).aggregationRule.ifPresent else { continue }
            let selectors: [LabelSelector] = rule.clusterRoleSelectors.map {
                LabelSelector(stored: $0.json)
            }
            selected[index] = roles.indices.filter { other in
                selectors.contains { $0.matches(roles[other]) }
            }
        }
        for index in selected.keys.sorted() {
            // Only plain roles contribute rules, so a cycle cannot keep a removed rule alive.
            var reached: Set<Int> = [index]
            var pending: [Int] = [index]
            while let next = pending.popLast() {
                pending += (selected[next] ?? []).filter { reached.insert($0).inserted }
            }
            let sources: [Int] = reached.filter { selected[$0] == nil }.sorted()
            var seen: Set<JSON> = []
            var role = RBACV1.ClusterRole(roles[index])
            role.rules = sources.flatMap { RBACV1.ClusterRole(roles[$0]).rules }
                .filter { seen.insert($0.json).inserted }
            plan.update(roles[index], to: role.json)
        }
        return plan
    }
}
