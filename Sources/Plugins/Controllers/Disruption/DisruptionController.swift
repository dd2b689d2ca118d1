import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Computes how many evictions each PodDisruptionBudget allows.
///
/// An eviction writes the budget and the pod in one commit, so a status computed before it fails
/// its guard.
struct DisruptionController: Reconciler {
    private struct UnknownScale: Error {
        let message: String
    }

    /// How long an announced disruption counts while its pod is not deleted.
    static let timeoutSeconds: Int64 = 120

    let component: String = "disruption-controller"
    var indexes: [ResourceKind: [ObjectIndex]] {
        [.pod: [.label], .podDisruptionBudget: [.selector]]
    }

    func observes(_ kind: ResourceKind) -> Bool {
        kind == .pod || kind == .podDisruptionBudget || kind.custom != nil
            || kind.hasSubresource(.scale)
    }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        guard view.count(.podDisruptionBudget) > 0 else { return }
        let namespace: String = change.latest.namespace
        if change.kind == .podDisruptionBudget {
            dirty.mark(change.reference)
        } else if change.kind == .pod {
            if let old: Object = change.old, let new: Object = change.new, old.uid == new.uid,
                PodCensus.Entry(old) == PodCensus.Entry(new),
                old.controllerOwner == new.controllerOwner
            {
                return
            }
            for case let pod? in [change.old, change.new] {
                for budget in view.all(.podDisruptionBudget, selecting: pod) { dirty.mark(budget) }
            }
        } else if change.old.flatMap(ScaleTarget.init)?.replicas
            != change.new.flatMap(ScaleTarget.init)?.replicas
        {
            for budget in view.all(.podDisruptionBudget, in: namespace) { dirty.mark(budget) }
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        WorkloadPlan.make(key, &context) { status(&$0).json }
    }

    private func status(_ work: inout WorkloadPlan) -> PolicyV1.PodDisruptionBudgetStatus {
        let budget = PolicyV1.PodDisruptionBudget(work.owner)
        let selector = (try? LabelSelector(object: budget.spec.selector.json)) ?? .nothing
        let pods: [Object] = work.view.pods(in: work.owner.namespace, matching: selector)
        var status: PolicyV1.PodDisruptionBudgetStatus = budget.status
        let announced: JSON = .object(status.disruptedPods)
        var disrupted = JSONObject()
        var healthy: Int64 = 0
        for pod in pods where pod.podIsActive {
            if let time: WallTime = announced.time(pod.name), time >= pod.creationTimestamp ?? time
            {
                guard work.hasPassed(seconds: Self.timeoutSeconds, since: time) else {
                    disrupted[pod.name] = announced[pod.name]
                    continue
                }
                let message: String = "Budget \(work.owner.name) expected the pod's deletion"
                work.record(.warning, "NotDeleted", message, about: pod)
            }
            if pod.podIsReady { healthy += 1 }
        }
        if pods.isEmpty,
            status.observedGeneration != work.owner.generation || status.expectedPods > 0
        {
            work.record(.normal, "NoPods", "The selector matches no pods")
        }
        status.observedGeneration = work.owner.generation
        status.disruptedPods = disrupted
        status.currentHealthy = healthy
        status.disruptionsAllowed = 0
        var condition = Condition(
            type: "DisruptionAllowed", status: "False", reason: "InsufficientPods", message: "")
        do throws(UnknownScale) {
            let (expected, desired) = try requirement(budget.spec, pods, &work)
            status.expectedPods = expected
            status.desiredHealthy = desired
            if expected > 0, healthy > desired {
                status.disruptionsAllowed = healthy - desired
                (condition.status, condition.reason) = ("True", "SufficientPods")
            }
        } catch {
            (condition.reason, condition.message) = ("SyncFailed", error.message)
            work.record(.warning, "CalculateExpectedPodCountFailed", error.message)
        }
        status.json.setCondition(condition, now: work.now)
        if let position: Int = status.conditions.firstIndex(where: { $0.type == condition.type }) {
            status.conditions[position].observedGeneration = work.owner.generation
        }
        return status
    }

    private func requirement(
        _ spec: PolicyV1.PodDisruptionBudgetSpec, _ pods: [Object], _ work: inout WorkloadPlan
    ) throws(UnknownScale) -> (expected: Int64, desired: Int64) {
        if let count = spec.minAvailable?.intValue { return (Int64(pods.count), max(0, count)) }
        guard let share: JSON = spec.maxUnavailable ?? spec.minAvailable else { return (0, 0) }
        if let pod: Object = pods.first(where: { $0.controllerOwner == nil }) {
            work.record(
                .warning, "UnmanagedPods",
                "Pod \(pod.name) has no controller; only a numeric minAvailable accounts for it")
        }
        let expected: Int64 = try replicas(ofOwnersOf: pods, work.view)
        let part: Int64 = Share.scaled(share, of: expected, roundingUp: true)
        return (expected, spec.maxUnavailable == nil ? part : max(0, expected - part))
    }

    private func replicas(
        ofOwnersOf pods: [Object], _ view: ClusterView
    ) throws(UnknownScale) -> Int64 {
        var seen: Set<String> = []
        var replicas: [String: Int64] = [:]
        for pod in pods {
            guard let reference = pod.controllerOwner, seen.insert(reference.uid).inserted
            else { continue }
            var owner: Object? = view.controller(of: pod)
            if let set: Object = owner, set.kind == .replicaSet,
                let parent: Object = view.controller(of: set), parent.kind == .deployment
            {
                owner = parent
            }
            guard let owner, let target = ScaleTarget(owner) else {
                throw UnknownScale(
                    message: "\(reference.kind) \(reference.name), which controls pod \(pod.name), "
                        + "is missing or has no scale subresource; use a numeric minAvailable")
            }
            replicas[owner.uid] = target.replicas
        }
        return min(replicas.values.reduce(0, +), Int64(Int32.max))
    }
}
