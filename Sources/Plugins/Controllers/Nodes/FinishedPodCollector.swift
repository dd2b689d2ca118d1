package import Basics
import Kinds
package import Objects
package import Reconciling
import Views

/// Bounds the number of finished pods in the cluster. Evicted pods go first, then the oldest.
package struct FinishedPodCollector: Reconciler {
    private struct Rank: Comparable {
        let isEvicted: Bool
        let created: Int64
        let key: ObjectReference

        static func < (left: Rank, right: Rank) -> Bool {
            if left.isEvicted != right.isEvicted { return left.isEvicted }
            return (left.created, left.key) < (right.created, right.key)
        }
    }

    package let component: String = "pod-garbage-collector"
    private let limit: Int
    private var finished: [ObjectReference: Rank] = [:]

    package init(limit: Int = 12_500) { self.limit = limit }

    package var observedKinds: [ResourceKind]? { [.pod] }

    package mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        guard change.kind == .pod else { return }
        let key: ObjectReference = change.reference
        if let pod: Object = change.new, pod.podHasEnded, !pod.isBeingDeleted {
            finished[key] = Rank(
                isEvicted: CoreV1.Pod(pod).status.reason == "Evicted",
                created: pod.creationTimestamp?.seconds ?? 0, key: key)
        } else if finished.removeValue(forKey: key) == nil {
            return
        }
        if finished.count > limit { dirty.mark(ObjectReference(.pod, namespace: "", name: "")) }
    }

    package func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard finished.count > limit else { return plan }
        // Going 1% below the limit avoids a sort for each pod that finishes.
        let excess: Int = finished.count - limit + limit / 100
        for rank in finished.values.sorted().prefix(min(excess, 500)) {
            if let pod: Object = context.view[rank.key] { plan.delete(pod, now: context.now) }
        }
        return plan
    }
}
