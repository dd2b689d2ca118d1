import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Runs a Job's pods until a verdict is reached, stops the rest, and then finishes the Job.
struct JobController: Reconciler {
    let component: String = "job-controller"
    /// By the Job's UID.
    private var backoffs: [String: JobBackoff] = [:]

    var observedKinds: [ResourceKind]? { [.job, .pod, .namespace] }

    var indexes: [ResourceKind: [ObjectIndex]] { ClusterView.adoptionIndexes(.job) }

    mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .job {
            dirty.mark(change.reference)
            if let old: Object = change.old, !backoffs.isEmpty,
                old.uid != change.new?.uid || change.new?.jobResult != nil
            {
                backoffs[old.uid] = nil
            }
        }
        if change.kind == .pod { dirty.markOwners(.job, of: change, in: view) }
        if change.kind == .namespace, change.new?.isBeingDeleted == true,
            change.old?.isBeingDeleted != true
        {
            for job in view.all(.job, in: change.latest.name) { dirty.mark(job) }
        }
    }

    mutating func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        WorkloadPlan.make(key, &context) { work in
            let job: Object = work.owner
            guard job.jobResult == nil, !job.jobIsManagedElsewhere, !job.isBeingDeleted,
                let pods: [Object] = work.claim(.pod, finalizer: JobKeys.finalizer)
            else { return nil }
            return advance(pods, &work).json
        }
    }

    private mutating func advance(_ pods: [Object], _ work: inout WorkloadPlan) -> BatchV1.JobStatus
    {
        let job = BatchV1.Job(work.owner)
        let verdict = work.owner.jobCondition([JobVerdict.failure, JobVerdict.success])
        // No replacement can be created there, so no failed pod may wait for one.
        let isClosing =
            work.view.object(.namespace, "", work.owner.namespace)?.isBeingDeleted == true
        let ledger = JobLedger(job, pods: pods, isDecided: verdict != nil || isClosing)
        var workers = JobWorkers(ledger, pods: pods)
        var status = BatchV1.JobStatus(work.owner.status)
        let isCounted: Bool = ledger.settle(&status, &work)
        if let verdict {
            workers.stop(workers.active, countsAsFailure: verdict.type == JobVerdict.failure, &work)
            if isCounted, pods.allSatisfy(\.podHasEnded) { finish(verdict, &status, &work) }
        } else {
            setSuspended(job.spec.suspend == true, &status, &work)
            var isOverdue: Bool = false
            if let start = status.startTime, let seconds = job.spec.activeDeadlineSeconds {
                isOverdue = work.hasPassed(seconds: seconds, since: start)
            }
            if let new = JobVerdict.decide(ledger, active: workers.active, isOverdue: isOverdue) {
                setCondition(new, &status, now: work.now)
            } else {
                var backoff: JobBackoff = backoffs[work.owner.uid] ?? JobBackoff()
                backoff.note(pods, lost: ledger.lost)
                backoffs[work.owner.uid] = backoff.isEmpty ? nil : backoff
                workers.scale(backoffEnd: backoff.end(work.view.clockSteps), &work)
            }
        }
        status.active = Int64(workers.active.count)
        status.ready = Int64(workers.active.count(where: \.podIsReady))
        status.terminating = Int64(workers.terminating.count)
        return status
    }

    /// The deadline counts from the latest resumption.
    private func setSuspended(
        _ isSuspended: Bool, _ status: inout BatchV1.JobStatus, _ work: inout WorkloadPlan
    ) {
        status.startTime = isSuspended ? nil : status.startTime ?? work.now
        guard isSuspended != status.json.conditionIsTrue("Suspended") else { return }
        let word: String = isSuspended ? "Suspended" : "Resumed"
        let condition = Condition(
            type: "Suspended", status: isSuspended ? "True" : "False", reason: "Job\(word)",
            message: "Job \(word.lowercased())")
        setCondition(condition, &status, now: work.now)
        work.record(.normal, word, condition.message)
    }

    private func finish(
        _ verdict: BatchV1.JobCondition, _ status: inout BatchV1.JobStatus,
        _ work: inout WorkloadPlan
    ) {
        let isSuccess: Bool = verdict.type == JobVerdict.success
        let result = Condition(
            type: isSuccess ? "Complete" : "Failed", status: "True", reason: verdict.reason,
            message: verdict.message)
        setCondition(result, &status, now: work.now)
        if isSuccess {
            status.completionTime = work.now
            if let wanted = BatchV1.Job(work.owner).spec.completions, status.succeeded > wanted {
                let message: String = "\(status.succeeded) pods succeeded, not \(wanted)"
                work.record(.warning, "TooManySucceededPods", message)
            }
            work.record(.normal, "Completed", "Job completed")
        } else {
            work.record(.warning, verdict.reason, verdict.message)
        }
    }

    private func setCondition(_ new: Condition, _ status: inout BatchV1.JobStatus, now: WallTime) {
        status.json.setCondition(new, now: now)
        if let position: Int = status.conditions.firstIndex(where: { $0.type == new.type }) {
            status.conditions[position].lastProbeTime = now
        }
    }
}
