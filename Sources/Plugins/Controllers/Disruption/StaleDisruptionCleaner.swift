import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// Clears `DisruptionTarget` on a pod whose announced deletion never came, so that a Job's
/// failure policy does not take a later failure for a disruption.
struct StaleDisruptionCleaner: Reconciler {
    private static let type: String = "DisruptionTarget"

    let component: String = "disruption-controller"

    var observedKinds: [ResourceKind]? { [.pod] }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .pod, let pod = change.new, announcement(pod) != nil { dirty.mark(pod) }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        WorkloadPlan.make(key, &context) { work in
            guard let since: WallTime = announcement(work.owner),
                work.hasPassed(seconds: DisruptionController.timeoutSeconds, since: since)
            else { return nil }
            var pod: Object = work.owner
            let cleared = Condition(
                type: Self.type, status: "False", reason: "NotDeleted",
                message: "The pod was not deleted")
            pod.setPodCondition(cleared, now: work.now)
            return pod.status
        }
    }

    /// A node ends a pod without deleting it, and may take its whole grace period.
    private func announcement(_ pod: Object) -> WallTime? {
        let condition = CoreV1.Pod(pod).status.conditions.first { $0.type == Self.type }
        guard let condition, pod.podIsActive, condition.status == "True",
            condition.reason != "TerminationByKubelet"
        else { return nil }
        return condition.lastTransitionTime
    }
}
