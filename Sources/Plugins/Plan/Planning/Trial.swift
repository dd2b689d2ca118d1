import Basics
import Controllers
import Diagnosis
import Documents
import History
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import PodRules
import Rewinding
import Sandbox
import Scheduler
import Store
import Views

/// Runs a change on a copy of a cluster until that settles.
final class Trial {
    struct Result {
        var items: [JSON]
        var seconds: Int64
        /// The limit that ended the trial before the cluster was quiet.
        var unfinished: String?
        /// Whether that was a limit on work, and not on simulated time.
        var isCutShort: Bool
        /// Something happened to a pod outside the reach, or may have happened to one that the copy
        /// lacks, so the result does not count.
        var leavesReach: Bool
        var warnings: [JSON]
        var outages: [JSON]
        /// The fields of the report that only the check of an undo has.
        var leftovers: JSON
        /// Those at the end that the start did not have.
        var findings: [Finding]
        var assumptions: Assumptions
        /// The time for which the findings hold.
        var end: WallTime
    }

    /// Longer than a pod tolerates a lost node by default.
    private static let quietSeconds: UInt64 = 330
    private static let simulatedSecondsMax: UInt64 = 7_200
    /// After so many writes the memory is checked, and old versions are dropped.
    private static let writesPerPause: Int = 1_000

    private let question: PlanQuestion
    private let reach: TrialReach
    private let settings: Rehearsal.Settings
    private let deadline: MonotonicTime
    private let sandbox: Sandbox
    private let effects: Effects
    private let agents: TrialAgents
    /// The lowest priority of the pods that the copy lacks.
    private let restingPriority: Int64
    private var outages: Outages = Outages()
    private let admin = WriteOptions(user: .system("plan"), fieldManager: "kubectl")
    private var writes: Int = 0
    private var watchesReach: Bool = false
    private var leavesReach: Bool = false
    /// The budget that has run out.
    private var spent: String?

    init(
        _ question: PlanQuestion, _ reach: TrialReach, _ settings: Rehearsal.Settings,
        deadline: MonotonicTime
    ) throws {
        self.question = question
        self.reach = reach
        self.settings = settings
        self.deadline = deadline
        sandbox = try Sandbox(
            seed: 1, start: settings.start, serviceRange: settings.serviceRange,
            admission: settings.admission)
        effects = Effects(sandbox, lostNodes: Set(question.lost))
        agents = TrialAgents(sandbox, runsIdle: settings.runsIdleAgents)
        restingPriority =
            question.resting.map { CoreV1.Pod($0.pod).spec.priority ?? 0 }.min() ?? .max
    }

    /// Call it once. What is left in the end is judged as at `horizon`, if that is later.
    func run(horizon: WallTime) async throws -> Result {
        let webhooks: [Bytes] = TrialReach.webhookKinds.map { $0.prefix().start }
        func isUsed(_ stored: PlanQuestion.Stored) -> Bool {
            !webhooks.contains(where: stored.key.hasPrefix)
        }
        try await sandbox.load(question.objects.filter(isUsed).compactMap(reach.prepared))
        let pods: [Object] = sandbox.all(.pod)
        let hasChange: Bool =
            !(question.changes + question.deletions).isEmpty
            || !(question.drained + question.lost).isEmpty
        watchesReach =
            hasChange
            && (!question.resting.isEmpty || pods.contains { !reach.contains($0.namespace) })
        leavesReach = pods.contains(where: mayPreemptRestingPods)
        sandbox.timeline.isHalted = leavesReach
        let views = TrialViews(question: question, reach: reach)
        let before = views.before(sandbox, at: settings.start)
        effects.begin(pods)
        outages.begin(sandbox)
        sandbox.store.onCommit = { [unowned self] batch, _ in record(batch) }
        defer {
            sandbox.store.onCommit = nil
            sandbox.timeline.clear()
        }
        start(pods)
        await sandbox.run(milliseconds: 100)
        try await sandbox.load(question.changes.filter(isUsed))
        for stored in question.deletions where isUsed(stored) { try await delete(stored.key) }
        for name in question.drained {
            guard let node: Object = sandbox.object(.node, "", name) else { continue }
            try await sandbox.edit(node, as: admin) { $0.spec["unschedulable"] = true }
        }
        let drained: [Object] = question.drained.flatMap(sandbox.pods)
        await evict(drained.filter(Self.isDrained))
        let isQuiet: Bool = await sandbox.settle(
            quietSeconds: Self.quietSeconds, limitSeconds: Self.simulatedSecondsMax)
        let limit: String = spent ?? "\(Self.simulatedSecondsMax) simulated seconds"
        let after = views.after(sandbox, at: max(horizon, sandbox.clock.wall))
        let (found, reasons) = findingsWithPods(after)
        effects.reasons = reasons
        return Result(
            items: effects.items().filter { reach.contains($0["namespace"]?.stringValue ?? "") },
            seconds: Int64(sandbox.store.lastChange.nanoseconds / 1_000_000_000),
            unfinished: isQuiet ? nil : limit, isCutShort: spent != nil, leavesReach: leavesReach,
            warnings: drained.compactMap(Self.drainWarning), outages: outages.warnings(sandbox),
            leftovers: question.checksUndo ? leftovers(of: pods, after) : [:],
            findings: found.isEmpty ? [] : found.subtracting(findings(before)),
            assumptions: Assumptions(question, before: before, after: after), end: after.now)
    }

    private func delete(_ key: Bytes) async throws {
        guard let name = ObjectName(key: key),
            sandbox.object(name.kind, name.namespace, name.name) != nil
        else { return }
        var deletion = DeleteOptions()
        deletion.propagation = .background
        // The server has admitted it for the user.
        var options: WriteOptions = admin
        options.skipsDynamicAdmission = true
        _ = try await sandbox.pipeline.delete(
            name.kind, namespace: name.namespace, name: name.name, deletion, options)
    }

    private func record(_ batch: CacheBatch) {
        settings.onCommit()
        effects.observe(batch)
        outages.observe(batch)
        agents.observe(batch)
        let before: Int = writes
        writes += batch.events.count { $0.kind != .lease }
        if writes / Self.writesPerPause > before / Self.writesPerPause {
            if settings.isOutOfMemory() { spent = "it had used its share of memory" }
            sandbox.timeline.after(1) { [unowned self] in
                sandbox.store.compact(keeping: Self.writesPerPause)
            }
        }
        if writes > settings.writesMax { spent = "\(settings.writesMax) writes" }
        if MonotonicTime.now() > deadline {
            spent = "\(Rehearsal.realSecondsMax) seconds of computing"
        }
        if watchesReach, batch.events.contains(where: reachesFurther) { leavesReach = true }
        for event in batch.events where event.kind == .pod {
            if event.new?.object.map(mayPreemptRestingPods) == true { leavesReach = true }
        }
        if spent != nil || leavesReach { sandbox.timeline.isHalted = true }
    }

    /// Whether a pod outside the reach comes or goes. Any preemption counts, because the choice of
    /// its victims depends on the workloads of all namespaces.
    private func reachesFurther(_ event: CacheEvent) -> Bool {
        guard event.kind == .pod, let old: Object = event.old?.object else { return false }
        let new: Object? = event.new?.object
        if new?.isPreempting == true, !old.isPreempting { return true }
        guard !reach.contains(old.namespace), !old.isBeingDeleted else { return false }
        return new?.isBeingDeleted != false || new?.spec["nodeName"] != old.spec["nodeName"]
    }

    /// The scheduler cannot choose victims among the pods that the copy lacks.
    private func mayPreemptRestingPods(_ pod: Object) -> Bool {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        return spec.priority ?? 0 > restingPriority && spec.preemptionPolicy != "Never"
            && pod.isUnschedulable
    }

    /// The pods that are `replaced`, that are `unstartable` once they stop, and that a written
    /// StatefulSet leaves `outdated`.
    private func leftovers(of pods: [Object], _ view: DiagnosisView) -> JSON {
        let written: Set<Bytes> = Set(question.changes.map { $0.key })
        var replaced: [JSON] = []
        var unstartable: [JSON] = []
        var outdated: [JSON] = []
        for before in pods where reach.contains(before.namespace) {
            guard let pod: Object = sandbox.object(.pod, before.namespace, before.name),
                pod.uid == before.uid, !pod.isBeingDeleted
            else {
                replaced.append(.string(before.uid))
                continue
            }
            let inputs = PodInput.all(of: CoreV1.Pod(pod).spec, in: pod.namespace)
            if inputs.contains(where: { $0.isUnmet(in: view) }) {
                unstartable.append(.string(pod.uid))
            }
            guard let owner: OwnerReference = pod.controllerOwner,
                let set: Object = sandbox.object(.statefulSet, pod.namespace, owner.name),
                set.uid == owner.uid, written.contains(set.key),
                pod.label("controller-revision-hash") != set.status["updateRevision"]?.stringValue
            else { continue }
            let stays: String = "stays on the template that is taken back"
            if !pod.isReady {
                outdated.append(pod.warning(stays + ", because a StatefulSet waits for it"))
            } else if set.spec.path("updateStrategy", "type") == "OnDelete" {
                outdated.append(pod.warning(stays + ", because the strategy is OnDelete"))
            }
        }
        return [
            "replaced": .array(replaced), "outdated": .array(outdated),
            "unstartable": .array(unstartable),
        ]
    }

    /// What makes `kubectl drain` refuse the pod's node.
    private static func drainWarning(_ pod: Object) -> JSON? {
        guard StaticPod.mirrored(by: pod) == nil, !pod.hasEnded else { return nil }
        var reasons: [(text: String, flag: String)] = []
        if pod.controllerOwner?.kind == "DaemonSet" {
            reasons.append(("belongs to a DaemonSet", "--ignore-daemonsets"))
        } else {
            if pod.controllerOwner == nil { reasons.append(("has no controller", "--force")) }
            if (pod.spec["volumes"]?.elements ?? []).contains(where: { $0["emptyDir"] != nil }) {
                reasons.append(("loses its emptyDir data", "--delete-emptydir-data"))
            }
        }
        guard !reasons.isEmpty else { return nil }
        let flags: String = reasons.map { $0.flag }.joined(separator: " ")
        let texts: String = reasons.map { $0.text }.joined(separator: " and ")
        return pod.warning(
            "kubectl drain refuses without \(flags): pod/\(pod.name) in \(pod.namespace) \(texts)")
    }

    private func start(_ pods: [Object]) {
        var controllers = ControllerService.Configuration()
        controllers.providesLocalStorage = settings.providesLocalStorage
        controllers.nodesPresumedAlive = agents.begin(pods, lost: Set(question.lost))
        sandbox.addControllers(
            controllers, omitting: ["cronjob-controller", "horizontal-pod-autoscaler"])
        let unseen: [UnseenPods] = question.resting.map {
            let namespace = Object(
                kind: .namespace, json: ["metadata": ["labels": $0.namespaceLabels]])
            return UnseenPods(
                like: Object(kind: .pod, json: $0.pod), namespaceLabels: namespace.labels,
                on: $0.nodes)
        }
        sandbox.addScheduler(settings.scheduler.withoutExtenders, beside: unseen)
    }

    private static func isDrained(_ pod: Object) -> Bool {
        pod.controllerOwner?.kind != "DaemonSet" && StaticPod.mirrored(by: pod) == nil
    }

    /// As `kubectl drain` does, it tries again every five seconds.
    private func evict(_ pods: [Object]) async {
        var refused: [Object] = []
        effects.refusals = [:]
        for pod in pods where sandbox.object(.pod, pod.namespace, pod.name)?.uid == pod.uid {
            do { try await sandbox.evict(pod, as: admin) } catch {
                let cause: String? = error.details?["causes"]?[0]?["message"]?.stringValue
                effects.refusals[pod.uid] = cause ?? error.message
                refused.append(pod)
            }
        }
        guard !refused.isEmpty else { return }
        sandbox.timeline.after(5_000) { [unowned self, refused] in await evict(refused) }
    }
}

extension Object {
    fileprivate var isUnschedulable: Bool {
        CoreV1.Pod(self).status.conditions.contains {
            $0.type == "PodScheduled" && $0.reason == "Unschedulable"
        }
    }

    /// A pod is also nominated while it waits for its volumes or devices.
    fileprivate var isPreempting: Bool {
        !CoreV1.Pod(self).status.nominatedNodeName.isEmpty && isUnschedulable
    }
}
