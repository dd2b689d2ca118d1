public import Basics
import Documents
import Kinds
public import Objects
import PodRules
public import Reconciling

/// Deletes pods from nodes whose NoExecute taints they do not tolerate, or no longer.
public struct TaintEvictionController: Reconciler {
    private static let reason: String = "DeletionByTaintManager"

    public let component = "taint-eviction-controller"
    /// When each node's taints were first seen. `timeAdded` would count an outage too.
    private var firstSeen: [String: [String: MonotonicTime]] = [:]
    /// When pods came to a node that was already tainted. They get their whole time too.
    private var arrivals: [ObjectReference: MonotonicTime] = [:]
    /// Pods whose tolerations are running out.
    private var countdowns: Set<ObjectReference> = []

    public init() {}

    public var observedKinds: [ResourceKind]? { [.node, .pod] }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        switch change.kind {
        case .node:
            let name = change.reference.name
            var seen: [String: MonotonicTime] = [:]
            for taint in change.new.map(Self.taints) ?? [] {
                seen[Self.identity(taint)] = firstSeen[name]?[Self.identity(taint)] ?? view.uptime
            }
            firstSeen[name] = seen.isEmpty ? nil : seen
            guard let node = change.new,
                change.old?.json.path("spec", "taints") != node.json.path("spec", "taints"),
                !Self.taints(of: node).isEmpty || change.old.map(Self.taints)?.isEmpty == false
            else { return }
            for pod in view.pods(onNode: node.name) { dirty.mark(pod) }
        case .pod:
            if !arrivals.isEmpty, change.isDeletion { arrivals[change.reference] = nil }
            if !countdowns.isEmpty, change.isDeletion { countdowns.remove(change.reference) }
            guard !firstSeen.isEmpty, let pod = change.new, firstSeen[pod.podNode] != nil,
                pod.podIsActive,
                change.old?.podNode != pod.podNode || change.old?.uid != pod.uid
                    || change.old?.spec["tolerations"] != pod.spec["tolerations"]
            else { return }
            if change.old?.podNode != pod.podNode || change.old?.uid != pod.uid {
                arrivals[change.reference] = view.uptime
            }
            dirty.mark(pod)
        default: break
        }
    }

    /// A node that alternates between not ready and unreachable keeps its countdown.
    private static func identity(_ taint: JSON) -> String {
        let key: String = taint["key"]?.stringValue ?? ""
        return key == NodeTaint.notReady ? NodeTaint.unreachable : key
    }

    private static func taints(of node: Object) -> [JSON] {
        (node.json.path("spec", "taints")?.elements ?? []).filter {
            $0["effect"]?.stringValue == "NoExecute"
        }
    }

    public mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        var plan = Plan()
        guard let pod = context.view[key],
            let node = context.view.object(.node, "", pod.podNode)
        else { return plan }
        let taints = Self.taints(of: node)
        let uptime: MonotonicTime = context.view.uptime
        let wasCounting: Bool = countdowns.remove(key) != nil
        guard let due: MonotonicTime = evictionTime(of: pod, taints: taints, uptime: uptime) else {
            if wasCounting { plan.record(Self.event("The eviction was cancelled", pod)) }
            return plan
        }
        guard plan.isDue(due, uptime: uptime) else {
            countdowns.insert(key)
            return plan
        }
        // A pod that is terminating already still gets the condition, which its Job may act on.
        var doomed = pod
        doomed.setPodCondition(
            Condition(
                type: "DisruptionTarget", status: "True", reason: Self.reason,
                message: "Taint manager: deleting due to NoExecute taint"), now: context.now)
        if !pod.isBeingDeleted {
            plan.delete(doomed, now: context.now)
        } else if pod.status.condition("DisruptionTarget")?["reason"] != .string(Self.reason) {
            plan.update(pod, to: doomed.json)
        } else {
            return plan
        }
        plan.require(node)
        plan.record(Self.event("Marking for deletion Pod \(pod.namespace)/\(pod.name)", pod))
        return plan
    }

    private static func event(_ message: String, _ pod: Object) -> EventRecord {
        EventRecord(.normal, "TaintManagerEviction", message, about: pod)
    }

    /// When the pod must go; nil if it tolerates every taint for good.
    /// For each taint, the first toleration that matches counts.
    private func evictionTime(of pod: Object, taints: [JSON], uptime: MonotonicTime)
        -> MonotonicTime?
    {
        let tolerations: [JSON] = pod.spec["tolerations"]?.elements ?? []
        var due: MonotonicTime?
        for taint in taints {
            guard let match = tolerations.first(where: { Toleration.tolerates($0, taint) }) else {
                return uptime
            }
            guard let seconds: Int64 = match["tolerationSeconds"]?.intValue else { continue }
            let added: MonotonicTime = firstSeen[pod.podNode]?[Self.identity(taint)] ?? uptime
            let time: MonotonicTime = max(added, arrivals[ObjectReference(pod)] ?? added)
                .advanced(milliseconds: UInt64(clamping: seconds).saturatingMultiply(1000))
            due = min(due ?? time, time)
        }
        return due
    }
}
