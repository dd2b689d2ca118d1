import Basics
import Kinds
import Objects
import Reconciling

/// Removes the tracking finalizer from pods that no Job will count.
struct JobPodReleaser: Reconciler {
    let component: String = "job-controller"

    var observedKinds: [ResourceKind]? { [.job, .pod] }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .pod, let pod: Object = change.new, pod.podIsTracked { dirty.mark(pod) }
        guard change.kind == .job, let old: Object = change.old else { return }
        if let new: Object = change.new, new.uid == old.uid, Self.counts(new) { return }
        for pod in view.controlled(.pod, byUID: old.uid) where pod.podIsTracked { dirty.mark(pod) }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let pod: Object = context.view[key], pod.podIsTracked else { return plan }
        if let owner = pod.controllerOwner, owner.kind != "Job" || owner.apiVersion != "batch/v1" {
            return plan
        }
        if let job: Object = context.view.controller(of: pod), Self.counts(job) { return plan }
        plan.update(pod, to: pod.untracked.json)
        return plan
    }

    private static func counts(_ job: Object) -> Bool {
        job.jobIsManagedElsewhere || (!job.isBeingDeleted && job.jobResult == nil)
    }
}
