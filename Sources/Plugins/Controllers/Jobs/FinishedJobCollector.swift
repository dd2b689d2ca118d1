import Basics
import Kinds
import Objects
import Reconciling
import Views

/// Deletes a Job and its pods after `ttlSecondsAfterFinished`.
struct FinishedJobCollector: Reconciler {
    let component: String = "ttl-after-finished-controller"

    var observedKinds: [ResourceKind]? { [.job] }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .job, let job = change.new, expiry(job, view.clockSteps) != nil {
            dirty.mark(job)
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let job: Object = context.view[key], let due = expiry(job, context.view.clockSteps)
        else { return plan }
        if due > context.now {
            let seconds: Int64 = BatchV1.Job(job).spec.ttlSecondsAfterFinished ?? 0
            plan.requeue(at: due, now: context.now, countdownSeconds: seconds)
        } else {
            var options = DeleteOptions()
            options.propagation = .foreground
            plan.delete(job, options, now: context.now)
        }
        return plan
    }

    private func expiry(_ job: Object, _ steps: ClockSteps) -> WallTime? {
        guard !job.isBeingDeleted, let seconds = BatchV1.Job(job).spec.ttlSecondsAfterFinished
        else { return nil }
        return job.jobResult?.lastTransitionTime.map(steps.corrected)?.adding(seconds: seconds)
    }
}
