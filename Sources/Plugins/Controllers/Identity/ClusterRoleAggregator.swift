package import Basics
import Documents
import Kinds
import ObjectCache
package import Objects
package import Reconciling
import Views

/// Gives a ClusterRole with an aggregation rule the rules of the ClusterRoles that it selects.
package struct ClusterRoleAggregator: Reconciler {
    private struct Aggregate: Sendable {
        let labels: JSON?
        let selectors: [LabelSelector]

        init?(_ role: Object) {
            guard let rule = RBACV1.ClusterRole(role).aggregationRule.ifPresent else { return nil }
            labels = RBACV1.ClusterRole(role).metadata.storedLabels
            selectors = rule.clusterRoleSelectors.map { LabelSelector(stored: $0.json) }
        }

        func selects(_ labels: JSON?) -> Bool { selectors.contains { $0.matches(labels: labels) } }
    }

    package let component: String = "clusterrole-aggregation-controller"
    /// The roles that have an aggregation rule, by name.
    private var aggregates: [String: Aggregate] = [:]

    package init() {}

    package var observedKinds: [ResourceKind]? { [.clusterRole] }

    /// Marks the aggregates that reach the role, before or after its change.
    package mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        guard change.kind == .clusterRole else { return }
        let changed: String = change.latest.name
        aggregates[changed] = change.new.flatMap { Aggregate($0) }
        var marked: Set<String> = aggregates[changed] == nil ? [] : [changed]
        var pending: [JSON?] = [change.old, change.new].compactMap { $0 }
            .map { RBACV1.ClusterRole($0).metadata.storedLabels }
        while let labels: JSON? = pending.popLast() {
            for (name, aggregate) in aggregates
            where aggregate.selects(labels) && marked.insert(name).inserted {
                pending.append(aggregate.labels)
            }
        }
        for name in marked.sorted() {
            dirty.mark(ObjectReference(.clusterRole, namespace: "", name: name))
        }
    }

    package func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let own: Aggregate = aggregates[key.name], let object: Object = context.view[key]
        else { return plan }
        let roles: [CachedObject] = context.view.entries(.clusterRole)
        var reached: Set<String> = [key.name]
        var pending: [Aggregate] = [own]
        // Only plain roles contribute rules, so a cycle cannot keep a removed rule alive.
        var sources: [CachedObject] = []
        while let next: Aggregate = pending.popLast() {
            for role in roles where next.selects(role.labels) && reached.insert(role.name).inserted
            {
                if let inner: Aggregate = aggregates[role.name] {
                    pending.append(inner)
                } else {
                    sources.append(role)
                }
            }
        }
        var seen: Set<JSON> = []
        var role = RBACV1.ClusterRole(object)
        role.rules = sources.sorted { $0.precedes($1) }.compactMap { $0.object }
            .flatMap { RBACV1.ClusterRole($0).rules }.filter { seen.insert($0.json).inserted }
        plan.update(object, to: role.json)
        return plan
    }
}
