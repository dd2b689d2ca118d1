import Basics
import Documents
import Kinds
import Objects
import Views

extension Examination {
    /// What each workload refers to, what became of its pods, and what its controller reports.
    func checkWorkloads() {
        for workload in workloads.all where view.isStaying(workload.object) && !isGarbage(workload)
        {
            let isIdle = workload.isIdle
            // Without its controller, nothing tells whether a template is still wanted.
            let obstacles =
                isIdle || missingOwner(of: workload) != nil
                ? Obstacles() : checkReferences(of: workload)
            checkPods(of: workload, obstacles)
            if workload.isBatch { checkLastJob(of: workload) }
            guard !isIdle else {
                remarkOnIdleness(of: workload)
                continue
            }
            checkExpulsions(of: workload)
            checkCreation(by: workload, under: obstacles.creation)
            if workload.id.kind == .deployment { checkRollout(of: workload) }
            if workload.id.kind == .statefulSet { checkPeerService(of: workload) }
            noteMissingPods(of: workload)
        }
    }

    private func remarkOnIdleness(of workload: Workload) {
        switch workload.id.kind {
        case .pod: break
        case .job, .cronJob:
            if workload.object.jobEnd == nil { remark(workload.id, "is suspended") }
        case .daemonSet:
            remark(workload.id, "runs no pod, because no node suits its selector and tolerations")
        default: remark(workload.id, "is scaled to zero")
        }
    }

    private func noteMissingPods(of workload: Workload) {
        let id = workload.id
        guard [.pod, .replicaSet, .job].allSatisfy({ view.isLoaded($0, in: id.namespace) }) else {
            return
        }
        guard workload.isBatch else {
            if workload.lacksPods, firstWait(about: id) == nil {
                wait(id, "waits for its pods to be created")
            }
            return
        }
        let attempt = workload.pods.last { $0.status.phase == "Failed" && $0.owner?.jobEnd == nil }
        if let exit = attempt.flatMap(failure) {
            wait(id, "waits for a retry to succeed, after a pod that \(exit.predicate)")
        }
    }

    /// Whether its controller has been deleted, so that it is about to go too.
    private func isGarbage(_ workload: Workload) -> Bool {
        missingOwner(of: workload).map(view.lacks) == true
    }

    /// The built-in controller that the view does not have.
    func missingOwner(of workload: Workload) -> ObjectID? {
        guard let owner = workload.object.controllerOwner,
            let kind = Workload.kinds.first(where: {
                $0.kind == owner.kind && $0.apiVersion == owner.apiVersion
            })
        else { return nil }
        let id = ObjectID(kind, workload.id.namespace, owner.name)
        return view[id] == nil ? id : nil
    }

    private func checkCreation(by workload: Workload, under cause: Handle?) {
        let id = workload.id
        for controller in workload.controllers {
            guard let refusal = refusal(of: controller, in: workload) else { continue }
            var judges: [ResourceKind] = [.resourceQuota, .limitRange]
            if refusal.message.contains("webhook") {
                judges = [.validatingWebhookConfiguration, .mutatingWebhookConfiguration]
            } else if refusal.message.contains("ValidatingAdmissionPolicy") {
                judges = [.validatingAdmissionPolicy, .validatingAdmissionPolicyBinding]
            }
            report(
                Finding(
                    "PodsRefused", id, "cannot create its pods", evidence: [refusal.message],
                    next: "change the pod template, or the quota or policy that refuses it",
                    sources: [refusal.source],
                    related: judges.map { ObjectID($0, id.namespace) }
                        + [ObjectID(.namespace, "", id.namespace)]), under: cause)
        }
    }

    private func refusal(of controller: Object, in workload: Workload)
        -> (message: String, source: ObjectID)?
    {
        let lacksPods: Bool
        switch controller.kind {
        case .statefulSet:
            let set = AppsV1.StatefulSet(controller)
            lacksPods = set.status.replicas < set.spec.replicas ?? 1
        case .daemonSet:
            let status = AppsV1.DaemonSet(controller).status
            lacksPods = status.currentNumberScheduled < status.desiredNumberScheduled
        case .job:
            lacksPods = BatchV1.Job(controller).status.active == 0 && controller.jobEnd == nil
        default:
            guard AppsV1.ReplicaSet(controller).spec.replicas != 0 else { return nil }
            return controller.condition("ReplicaFailure", is: "True").map {
                ($0.message, ObjectID(controller))
            }
        }
        // These kinds report it only in an event, which a later pod makes obsolete.
        guard lacksPods, view.isLoaded(.pod, in: controller.namespace) else { return nil }
        let newest = workload.pods.compactMap(\.object.creationTimestamp).max()
        return latestEvent(of: controller, since: newest) { $0.reason == "FailedCreate" }
            .map { ($0.message, ObjectID(.event, controller.namespace)) }
    }

    private func checkRollout(of workload: Workload) {
        let (id, deployment) = (workload.id, AppsV1.Deployment(workload.object))
        let status = deployment.status
        guard status.observedGeneration >= workload.object.generation else { return }
        let progress = "\(status.updatedReplicas) of \(status.replicas) pods are up to date"
        if deployment.spec.paused {
            guard status.replicas > status.updatedReplicas else { return }
            remark(id, "is paused, and \(progress)")
        } else if let stall = workload.object.condition("Progressing", is: "False") {
            report(
                Finding(
                    "RolloutStalled", id, "does not finish its rollout",
                    evidence: [stall.message, progress], next: "see \(id.kubectl("describe"))"),
                under: firstFinding(about: id))
        }
    }

    /// A single pod has no peer that would look it up.
    private func checkPeerService(of workload: Workload) {
        let spec = AppsV1.StatefulSet(workload.object).spec
        guard spec.replicas ?? 1 > 1 else { return }
        require(
            ObjectID(.service, workload.id.namespace, spec.serviceName), by: workload.id,
            "takes its pods' DNS names from", evidence: "serviceName names it")
    }

    /// A Job's attempts count only once it has given up, and of a CronJob only the last run does.
    private func checkLastJob(of workload: Workload) {
        guard let job = workload.controllers.filter({ $0.jobEnd != nil }).max(by: Object.isOlder),
            let end = job.jobEnd, end.type == "Failed",
            // Without its CronJob in the view, a later run may have succeeded.
            workload.object.controllerOwner?.kind != "CronJob"
        else { return }
        let id = workload.id
        if id.kind == .cronJob {
            let success = BatchV1.CronJob(workload.object).status.lastSuccessfulTime
            if workload.isIdle || success?.seconds ?? .min > end.lastTransitionTime?.seconds ?? 0 {
                return
            }
        }
        let pod = workload.pods.filter { $0.owner?.uid == job.uid && $0.status.phase == "Failed" }
            .max { Object.isOlder($0.object, $1.object) }
        let exit = pod.flatMap(failure)
        var finding = Finding(
            "JobFailed", id, id.kind == .job ? "has failed" : "has failed in its last run",
            evidence: ["\(end.reason): \(end.message)"]
                + (exit.map { ["its last pod \($0.predicate)"] + $0.evidence } ?? []),
            next: exit?.next ?? "see \(ObjectID(job).kubectl("describe"))",
            sources: [ObjectID(job)] + (pod.map { [$0.id] } ?? []) + (exit?.sources ?? []),
            related: exit?.related ?? [])
        (finding.since, finding.log) = (end.lastTransitionTime, exit?.log)
        let handle = report(finding)
        if exit?.reason == "Crashed" { witnesses[handle] = pod }
    }
}

extension Object {
    static func isOlder(_ one: Object, _ other: Object) -> Bool {
        (one.creationTimestamp?.seconds ?? 0, one.namespace, one.name)
            < (other.creationTimestamp?.seconds ?? 0, other.namespace, other.name)
    }
}
