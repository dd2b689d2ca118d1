import Basics
import Documents
import Journal
import Kinds
import Objects
import Reconciling
import Sandbox

/// The checks after each commit. They look only at what it changed, and share no code with the
/// rules that they check.
extension ClusterSimulation {
    func check(_ changes: [Change], journal: Bytes?) {
        for change in changes {
            let isDeletion: Bool =
                change.old?.isBeingDeleted == false && change.new?.isBeingDeleted != false
            if isDeletion, let old: Object = change.old { checkOwners(of: old, journal: journal) }
            switch change.kind {
            case .pod: check(pod: change)
            case .job: if let job: Object = change.new { check(job: job, old: change.old) }
            case .node: check(node: change)
            case .volumeAttachment: check(attachment: change)
            case .persistentVolumeClaim: check(claim: change, isRequest: isDeletion)
            case .persistentVolume:
                if change.new == nil || change.new?.phase == "Released" {
                    check(reclaimed: change.latest)
                }
            case .podDisruptionBudget:
                memory.losses[change.latest.uid] = memory.losses[change.latest.uid] ?? 0
            default: break
            }
        }
        if let last: Change = changes.last { memory.lastWrite = last.latest.title }
    }

    private func checkOwners(of object: Object, journal: Bytes?) {
        let alive: Object? = object.ownerReferences.lazy.compactMap {
            self.view.object(uid: $0.uid)
        }
        .first { !$0.isBeingDeleted }
        guard let alive, let author = journal.flatMap({ JournalEntry($0) })?.author(of: object.key),
            author.user.hasSuffix(":generic-garbage-collector")
        else { return }
        fail("owner", "\(object.title) was collected while its owner \(alive.title) lives")
    }

    // MARK: Pods

    private func check(pod change: Change) {
        let pod: Object = change.latest
        if change.old == nil {
            memory.pods.insert(pod.uid)
            checkQuota(of: pod.namespace)
        }
        if change.new != nil, !pod.nodeName.isEmpty, change.old?.nodeName != pod.nodeName {
            checkRoom(on: pod.nodeName)
        }
        if let old: Object = change.old, old.hasEnded, old.phase != pod.phase {
            fail("phase", "\(pod.title) went from \(old.phase) to \(pod.phase)")
        }
        if !pod.nodeName.isEmpty, view.object(.node, "", pod.nodeName) == nil {
            memory.abandoned.insert(pod.uid)
        }
        if change.new == nil, view.object(.node, "", pod.nodeName)?.isOutOfService == true,
            let node = sandbox.hosts.first(where: { $0.name == pod.nodeName })?.node,
            node.hasAgent || node.runtime.pods[pod.uid]?.runs == true
        {
            memory.abandoned.insert(pod.uid)
        }
        if pod.phase == "Succeeded", let owner = pod.controllerOwner, owner.kind == "Job" {
            memory.jobs[owner.uid, default: .init()].succeededPods.insert(pod.uid)
            if let index: String = pod.annotation("batch.kubernetes.io/job-completion-index") {
                memory.jobs[owner.uid]?.succeededIndexes.insert(index)
            }
        }
        if Self.isProtected(change.old), !Self.isProtected(change.new) { checkBudgets(after: pod) }
    }

    private func checkRoom(on name: String) {
        func cpu(_ list: JSON?) -> Int64 { Quantity(list?["cpu"])?.milliValue ?? 0 }
        guard let node: Object = view.object(.node, "", name) else { return }
        let requested: Int64 = view.pods(onNode: name).filter { !$0.hasEnded }.reduce(0) {
            $0 + cpu($1.spec["containers"]?[0]?.path("resources", "requests"))
        }
        let offered: Int64 = cpu(node.status["allocatable"])
        if requested > offered {
            fail("room", "\(name) has \(offered)m of CPU, its pods request \(requested)m")
        }
    }

    private func checkQuota(of namespace: String) {
        for quota in view.all(.resourceQuota, in: namespace) {
            let limit: Int64 = Quantity(quota.spec.path("hard", "pods"))?.value ?? .max
            let count: Int = view.all(.pod, in: namespace).count(where: \.isActive)
            if count > limit {
                fail("quota", "\(namespace) has \(count) pods and a quota of \(limit)")
            }
        }
    }

    // MARK: Disruption budgets

    /// Every budget selects the role `front`.
    static func isProtected(_ pod: Object?) -> Bool {
        pod.map { $0.label("role") == "front" && $0.isActive && $0.isReady } ?? false
    }

    private func spare(of budget: Object) -> Int {
        view.all(.pod, in: budget.namespace).count(where: Self.isProtected)
            - Int(budget.spec["minAvailable"]?.intValue ?? 0)
    }

    /// An eviction may rely on a status that has not seen other losses yet, as in Kubernetes.
    private func checkBudgets(after pod: Object) {
        for budget in view.all(.podDisruptionBudget, in: pod.namespace) {
            if memory.evicted != pod.uid {
                memory.losses[budget.uid, default: 0] += 1
            } else if spare(of: budget) + memory.losses[budget.uid, default: 0] < 0 {
                fail("budget", "the eviction of \(pod.title) broke \(budget.title)")
            }
        }
    }

    /// Forgets the losses that no status, stored or under way, can count any more.
    func forgiveBudgets() {
        guard memory.losses.values.contains(where: { $0 > 0 }),
            controllers.allSatisfy({ !$0.isLeading || $0.link.isCurrent })
        else { return }
        for budget in view.all(.podDisruptionBudget)
        where budget.reported("disruptionsAllowed") <= max(0, spare(of: budget)) {
            memory.losses[budget.uid] = 0
        }
    }

    // MARK: Jobs, nodes and volumes

    private func check(job: Object, old: Object?) {
        let terms: Int = controllers.reduce(0) { $0 + $1.termCount }
        if old?.status["startTime"] == nil, job.status["startTime"] != nil {
            memory.jobs[job.uid, default: .init()].start = (timeline.now, terms)
        }
        // A Job may be created as finished only with the very status of one that had its name.
        let ending: [JSON] = [.string(job.title), job.status]
        if job.condition("Complete") != nil || job.condition("Failed") != nil {
            if old == nil {
                guard var earlier: CheckMemory.Job = memory.finishedJobs[ending] else {
                    return fail("job", "\(job.title) was created with a status that it never had")
                }
                earlier.start = nil
                memory.jobs[job.uid] = earlier
            }
            memory.finishedJobs[ending] = memory.jobs[job.uid] ?? .init()
        }
        let known: CheckMemory.Job = memory.jobs[job.uid] ?? .init()
        let isIndexed: Bool = job.spec["completionMode"] == "Indexed"
        let real: Int = isIndexed ? known.succeededIndexes.count : known.succeededPods.count
        if job.reported("succeeded") > real {
            fail("job", "\(job.title) counts \(job.reported("succeeded")) successes of \(real)")
        }
        // A new leader cannot know of earlier steps of the clock.
        guard job.condition("FailureTarget")?["reason"] == "DeadlineExceeded",
            old?.condition("FailureTarget") == nil, let start = known.start, start.terms == terms,
            let seconds: Int64 = job.spec["activeDeadlineSeconds"]?.intValue
        else { return }
        let elapsed: UInt64 = timeline.now.milliseconds(since: start.time) / 1_000
        if elapsed + 3 < seconds {
            fail("deadline", "\(job.title) got \(elapsed) of its \(seconds) s")
        }
    }

    /// A watch is at most 20 seconds late, so the controller has seen one of these renewals.
    private func check(node change: Change) {
        if change.new == nil {
            memory.abandoned.formUnion(view.pods(onNode: change.latest.name).map(\.uid))
            memory.unfenced.insert(change.latest.name)
        }
        guard change.old?.isReady == true, change.new?.isReady == false,
            let host = sandbox.hosts.first(where: { $0.name == change.latest.name }),
            let renewals = host.node.renewals,
            timeline.now.milliseconds(since: renewals.last) <= 10_000,
            timeline.now.milliseconds(since: renewals.first) > 35_000
        else { return }
        fail("node", "\(host.name) was declared lost while it renewed its Lease")
    }

    private func check(claim change: Change, isRequest: Bool) {
        let claim: Object = change.latest
        if isRequest {
            let users: [Object] = view.all(.pod, in: claim.namespace).filter { pod in
                !pod.nodeName.isEmpty && pod.uid != claim.controllerOwner?.uid
                    && pod.names(claim: claim.name)
            }
            memory.claimUsers[claim.uid] = users.map(\.uid)
        }
        guard change.new == nil else { return }
        for uid in memory.claimUsers[claim.uid] ?? [] {
            guard let pod: Object = view.object(uid: uid), !pod.hasEnded else { continue }
            fail("claim", "\(claim.title) was removed while \(pod.title) uses it")
        }
    }

    /// The volume's data is deleted, or is about to be.
    func check(reclaimed volume: Object) {
        guard let uid: String = volume.spec.path("claimRef", "uid")?.stringValue,
            let claim: Object = view.object(uid: uid)
        else { return }
        fail("data", "\(volume.title) was released while \(claim.title) lives")
    }
}
