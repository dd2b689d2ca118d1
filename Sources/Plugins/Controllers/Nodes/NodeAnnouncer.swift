import Basics
import Kinds
import Objects
import Reconciling

/// Records an event when a node joins or leaves the cluster.
struct NodeAnnouncer: Reconciler {
    /// A new leader sees every node for the first time, and announces only those this young.
    private static let newSeconds: Int64 = 60

    let component: String = "node-controller"
    private var pending: [String: [EventRecord]] = [:]

    var observedKinds: [ResourceKind]? { [.node] }

    mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        guard change.kind == .node, change.old?.uid != change.new?.uid else { return }
        let name: String = change.latest.name
        if let node: Object = change.old {
            pending[name, default: []].append(
                EventRecord(.normal, "RemovingNode", "Node \(name) was removed", about: node))
        }
        if let node: Object = change.new, let created: WallTime = node.creationTimestamp,
            now < created.adding(seconds: Self.newSeconds)
        {
            pending[name, default: []].append(
                EventRecord(.normal, "RegisteredNode", "Node \(name) has registered", about: node))
        }
        if pending[name] != nil { dirty.mark(change.reference) }
    }

    mutating func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        for event in pending.removeValue(forKey: key.name) ?? [] { plan.record(event) }
        return plan
    }
}
