import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// One plan in the making, and what its earlier decisions mean for later ones.
struct Round {
    typealias Victim = DefaultPreemption.Victim

    struct Assumption {
        let pod: ObjectReference
        let footprint: Footprint
        let node: Int
    }

    private struct Budget {
        let stored: Object
        let selector: LabelSelector
        var current: PolicyV1.PodDisruptionBudget
    }

    static let effortMax: Int = 500_000

    let view: ClusterView
    let now: WallTime
    /// For back-offs: it does not step with the wall clock.
    let steadyNow: WallTime
    var random: SeededRandom
    var plan: Plan = Plan()
    /// How the latest attempt ended. Nil if it waits for something.
    var outcome: SchedulerMetrics.Outcome?
    /// Work beyond that of placing an ordinary pod, in nodes visited. It is charged to the pod's
    /// namespace, and ends a round that would delay bindings.
    var effort: Int = 0
    /// Pods that count on a node until the round ends.
    var assumed: [ObjectReference: Assumption] = [:]
    /// Nominated pods that do not count yet, by rising priority.
    var nominees: [Assumption] = []
    /// Why pods with these needs do not fit, valid until the next assumption.
    var failures: [PodNeeds: (message: String, awaitsRoom: Bool)] = [:]
    /// The claims, volumes and victims that the plan has used.
    var taken: Set<ObjectReference> = []
    /// The allocation results that the plan writes.
    var allocated: [JSON] = []
    /// Pods for the next round.
    var deferred: [ObjectReference] = []
    private var context: ReconcileContext
    private var budgets: [String: [Budget]] = [:]
    private var podsByNode: [String: [Victim]] = [:]

    init(_ context: ReconcileContext) {
        view = context.view
        now = context.now
        steadyNow = context.view.clockSteps.steady(context.now)
        random = context.random
        self.context = context
    }

    /// Plans a new object in the namespace. Throws if it is invalid or admission has rejected it.
    mutating func create(_ object: Object, in namespace: String) throws(APIError) {
        context.random = random
        defer { random = context.random }
        plan.create(try context.make(object.kind, object.json, namespace: namespace))
    }

    var hasPromises: Bool { !taken.isEmpty || !allocated.isEmpty }

    var isFull: Bool {
        plan.writes.count >= 500 || plan.byteCount >= 1 << 20 || effort >= Self.effortMax
    }

    // MARK: Pending pods

    mutating func bind(_ object: Object, to node: String) {
        var pod = CoreV1.Pod(object)
        pod.spec.nodeName = node
        pod.status.nominatedNodeName = ""
        setCondition(of: &pod, "PodScheduled", "True")
        plan.update(object, to: pod.json)
        recordBinding(object, to: node)
    }

    mutating func recordBinding(_ pod: Object, to node: String) {
        let message: String = "Successfully assigned \(pod.namespace)/\(pod.name) to \(node)"
        plan.record(EventRecord(.normal, "Scheduled", message, about: pod))
    }

    /// Writes why the pod has no node. Returns false if its status already says so.
    mutating func explain(_ object: Object, _ reason: WaitReason, _ message: String, node: String)
        -> Bool
    {
        var pod = CoreV1.Pod(object)
        if reason == .unschedulable { outcome = .unschedulable }
        if reason == .error { outcome = .error }
        let isNews: Bool = pod.scheduledCondition?.message != message
        guard isNews || pod.status.nominatedNodeName != node else { return false }
        pod.status.nominatedNodeName = node
        setCondition(of: &pod, "PodScheduled", "False", reason.rawValue, message)
        plan.update(object, to: pod.json)
        if isNews, reason == .unschedulable || reason == .error {
            plan.record(EventRecord(.warning, "FailedScheduling", message, about: object))
        }
        return true
    }

    private func setCondition(
        of pod: inout CoreV1.Pod, _ type: String, _ status: String, _ reason: String = "",
        _ message: String = ""
    ) {
        var conditions: [CoreV1.PodCondition] = pod.status.conditions
        let index: Int = conditions.firstIndex { $0.type == type } ?? conditions.count
        if index == conditions.count {
            conditions.append(CoreV1.PodCondition(["type": .string(type), "lastProbeTime": .null]))
        }
        if conditions[index].status != status { conditions[index].lastTransitionTime = now }
        conditions[index].status = status
        conditions[index].reason = reason
        conditions[index].message = message
        conditions[index].observedGeneration = pod.metadata.generation
        pod.status.conditions = conditions
    }

    // MARK: Victims

    mutating func occupants(of node: String) -> [Victim] {
        let pods: [Victim] =
            podsByNode[node]
            ?? view.pods(onNode: node).filter { !CoreV1.Pod($0).hasEnded }.map(Victim.init)
        podsByNode[node] = pods
        effort += 50 * pods.count
        return pods
    }

    func isLeaving(_ pod: Object) -> Bool {
        pod.isBeingDeleted || taken.contains(ObjectReference(pod))
    }

    /// Tells the pods that their budgets allow to go, in this order, from the rest.
    mutating func splitByBudget(_ victims: [Victim]) -> (covered: [Victim], protected: [Victim]) {
        for victim in victims { loadBudgets(victim.footprint.namespace) }
        let before: [String: [Budget]] = budgets
        defer { budgets = before }
        var result: (covered: [Victim], protected: [Victim]) = ([], [])
        for victim in victims {
            if charge(victim.pod) {
                result.covered.append(victim)
            } else {
                result.protected.append(victim)
            }
        }
        return result
    }

    mutating func evict(_ victim: Object, for pod: Object) {
        guard !isLeaving(victim) else { return }
        _ = charge(victim)
        taken.insert(ObjectReference(victim))
        let node: String = CoreV1.Pod(victim).spec.nodeName
        let message: String = "Preempted by pod \(pod.uid) on node \(node)"
        plan.record(EventRecord(.normal, "Preempted", message, about: victim))
        let decision = try? Strategy.prepareDelete(
            .pod, old: victim, options: DeleteOptions(), now: now)
        guard case .update(let json)? = decision else { return plan.delete(victim, now: now) }
        var marked = CoreV1.Pod(json)
        setCondition(of: &marked, "DisruptionTarget", "True", "PreemptionByScheduler", message)
        plan.update(victim, to: marked.json)
    }

    /// Budgets are charged in the same commit as their pods' deletion, as an eviction does.
    mutating func writeBudgets() {
        for namespace in budgets.keys.sorted() {
            for budget in budgets[namespace] ?? [] {
                plan.update(budget.stored, to: budget.current.json)
            }
        }
    }

    private mutating func loadBudgets(_ namespace: String) {
        guard budgets[namespace] == nil else { return }
        budgets[namespace] = view.all(.podDisruptionBudget, in: namespace).map {
            let budget = PolicyV1.PodDisruptionBudget($0)
            return Budget(
                stored: $0, selector: LabelSelector(stored: budget.spec.selector.json),
                current: budget)
        }
    }

    /// Returns false if one of the pod's budgets is exhausted.
    private mutating func charge(_ pod: Object) -> Bool {
        var isCovered: Bool = true
        for (index, budget) in budgets[pod.namespace, default: []].enumerated()
        where budget.selector.matches(pod) && !isLeaving(pod) {
            var status: PolicyV1.PodDisruptionBudgetStatus = budget.current.status
            if status.disruptedPods.contains(pod.name) { continue }
            guard status.disruptionsAllowed > 0 else {
                isCovered = false
                continue
            }
            status.disruptionsAllowed -= 1
            status.disruptedPods[pod.name] = .string(now.rfc3339)
            budgets[pod.namespace]?[index].current.status = status
        }
        return isCovered
    }
}

/// The reason in a false PodScheduled condition.
enum WaitReason: String {
    case unschedulable = "Unschedulable"
    case gated = "SchedulingGated"
    case volumes = "WaitingForVolumes"
    case devices = "WaitingForDevices"
    case error = "SchedulerError"
}

extension CoreV1.Pod {
    var hasEnded: Bool { status.phase == "Succeeded" || status.phase == "Failed" }

    var scheduledCondition: CoreV1.PodCondition? {
        status.conditions.first { $0.type == "PodScheduled" }
    }
}
