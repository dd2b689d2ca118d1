import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Creates Jobs on a schedule and limits the history of finished ones.
///
/// A Job is named after its scheduled minute, so no time runs twice.
struct CronJobController: Reconciler {
    /// Timers are monotonic, so a step of the wall clock is noticed only on waking.
    private static let sleepSecondsMax: Int64 = 300
    private static let missedMax: Int = 100

    let component: String = "cronjob-controller"
    /// The latest scheduled time of each CronJob that was reported as not started.
    private var reported: [ObjectReference: WallTime] = [:]

    var observedKinds: [ResourceKind]? { [.cronJob, .job] }

    var indexes: [ResourceKind: [ObjectIndex]] { [.cronJob: [.selector]] }

    mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .job { dirty.markOwners(.cronJob, of: change, in: view) }
        guard change.kind == .cronJob else { return }
        dirty.mark(change.reference)
        if change.isDeletion { reported[change.reference] = nil }
    }

    mutating func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        WorkloadPlan.make(key, &context) { work in
            let spec: BatchV1.CronJobSpec = BatchV1.CronJob(work.owner).spec
            var status = BatchV1.CronJobStatus(work.owner.status)
            let jobs: [Object] = work.view.controlled(.job, by: work.owner)
            let listed: Set<String> = Set(status.active.map(\.uid))
            for entry in status.active where work.view.entry(uid: entry.uid) == nil {
                work.record(.normal, "MissingJob", "The active job \(entry.name) is gone")
            }
            for job in jobs {
                guard let result: BatchV1.JobCondition = job.jobResult else { continue }
                if listed.contains(job.uid) {
                    work.record(.normal, "SawCompletedJob", "Job \(job.name): \(result.type)")
                }
                if let time: WallTime = BatchV1.Job(job).status.completionTime {
                    status.lastSuccessfulTime = max(status.lastSuccessfulTime ?? time, time)
                }
            }
            // Jobs from `kubectl create job --from` are outside the concurrency policy.
            var active: [Object] = jobs.filter {
                $0.jobResult == nil && $0.annotation(JobKeys.scheduledTime) != nil
            }
            if !work.owner.isBeingDeleted {
                if spec.suspend != true { schedule(spec, &status, &active, &work) }
                prune(jobs, "Complete", limit: spec.successfulJobsHistoryLimit, &work)
                prune(jobs, "Failed", limit: spec.failedJobsHistoryLimit, &work)
            }
            status.active = active.map(Self.reference)
            return status.json
        }
    }

    private mutating func schedule(
        _ spec: BatchV1.CronJobSpec, _ status: inout BatchV1.CronJobStatus,
        _ active: inout [Object], _ work: inout WorkloadPlan
    ) {
        guard let timetable = CronTimetable(spec.schedule, zone: spec.timeZone) else {
            if let zone: String = spec.timeZone, CronTimeZone(zone) == nil {
                return work.record(.warning, "UnknownTimeZone", "No time zone is named '\(zone)'")
            }
            return work.record(
                .warning, "UnparseableSchedule", "The schedule '\(spec.schedule)' is invalid")
        }
        let start: WallTime = status.lastScheduleTime ?? work.owner.creationTimestamp ?? work.now
        let due: WallTime? = timetable.latest(after: start, now: work.now)
        guard let next: WallTime = timetable.next(after: due ?? start) else {
            return work.record(
                .warning, "InvalidSchedule", "The schedule '\(spec.schedule)' is never due")
        }
        work.requeue(at: min(next, work.now.adding(seconds: Self.sleepSecondsMax)))
        guard let due else { return }
        let new: BatchV1.Job = Self.job(of: work.owner, at: due)
        let existing: Object? = work.view.object(.job, work.owner.namespace, new.metadata.name)
        if existing?.controllerOwner?.uid == work.owner.uid {
            status.lastScheduleTime = due
        } else if let limit = spec.startingDeadlineSeconds, work.now.seconds - due.seconds > limit {
            report(due, .warning, "MissSchedule", "startingDeadlineSeconds has passed", &work)
        } else if spec.concurrencyPolicy == "Forbid", !active.isEmpty {
            report(due, .normal, "JobAlreadyActive", "the previous job is still running", &work)
        } else {
            // The old jobs go first, which frees their quota.
            if spec.concurrencyPolicy == "Replace" {
                let running: [Object] = active.filter { !$0.isBeingDeleted }
                for job in running where work.delete(job) {
                    active.removeAll { $0.uid == job.uid }
                }
                guard running.isEmpty else { return }
            }
            guard let job: Object = work.create(.job, new.json) else { return }
            if spec.startingDeadlineSeconds == nil,
                timetable.isDue(moreThan: Self.missedMax, after: start, now: work.now)
            {
                work.record(
                    .warning, "TooManyMissedTimes",
                    "More than \(Self.missedMax) starts were missed; only the latest is made up")
            }
            active.append(job)
            status.lastScheduleTime = due
        }
    }

    private mutating func report(
        _ due: WallTime, _ kind: EventRecord.Kind, _ reason: String, _ cause: String,
        _ work: inout WorkloadPlan
    ) {
        guard reported.updateValue(due, forKey: ObjectReference(work.owner)) != due else { return }
        work.record(kind, reason, "Not starting the job for \(due.rfc3339): \(cause)")
    }

    private func prune(_ jobs: [Object], _ type: String, limit: Int64?, _ work: inout WorkloadPlan)
    {
        guard let limit else { return }
        var finished: [Object] = jobs.filter { $0.jobResult?.type == type && !$0.isBeingDeleted }
        func start(_ job: Object) -> Int64 { BatchV1.Job(job).status.startTime?.seconds ?? .max }
        finished.sort { start($0) < start($1) }
        for job in finished.dropLast(Int(clamping: max(0, limit))) { work.delete(job) }
    }

    private static func job(of owner: Object, at time: WallTime) -> BatchV1.Job {
        let template: BatchV1.JobTemplateSpec = BatchV1.CronJob(owner).spec.jobTemplate
        var job = BatchV1.Job()
        job.metadata.name = "\(owner.name)-\(time.seconds / 60)"
        job.metadata.labels = template.metadata.labels
        job.metadata.annotations = template.metadata.annotations
        job.metadata.annotations[JobKeys.scheduledTime] = time.rfc3339
        job.metadata.ownerReferences = [.init(OwnerReference(controller: owner).json)]
        job.spec = template.spec
        return job
    }

    private static func reference(_ job: Object) -> CoreV1.ObjectReference {
        var reference = CoreV1.ObjectReference()
        reference.kind = job.kind.kind
        reference.namespace = job.namespace
        reference.name = job.name
        reference.uid = job.uid
        reference.apiVersion = job.kind.apiVersion
        return reference
    }
}
