public import Basics
import Documents
import Kinds
public import Objects
import PodRules
public import Reconciling

/// Deletes pods from nodes whose NoExecute taints they do not tolerate, or no longer.
public struct TaintEvictionController: Reconciler {
    public let component = "taint-eviction-controller"
    /// When each node's taints were first seen. `kubectl taint` sets no `timeAdded`.
    private var firstSeen: [String: [JSON: WallTime]] = [:]

    public init() {}

    public var observedKinds: [ResourceKind]? { [.node, .pod] }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        switch change.kind {
        case .node:
            let name = change.reference.name
            var seen: [JSON: WallTime] = [:]
            for taint in change.new.map(Self.taints) ?? [] {
                seen[taint] = firstSeen[name]?[taint] ?? now
            }
            firstSeen[name] = seen.isEmpty ? nil : seen
            guard let node = change.new,
                change.old?.json.path("spec", "taints") != node.json.path("spec", "taints"),
                !Self.taints(of: node).isEmpty
            else { return }
            for pod in view.pods(onNode: node.name) { dirty.mark(pod) }
        case .pod:
            guard !firstSeen.isEmpty, let pod = change.new, firstSeen[pod.podNode] != nil,
                pod.podIsActive,
                change.old?.podNode != pod.podNode
                    || change.old?.spec["tolerations"] != pod.spec["tolerations"]
            else { return }
            dirty.mark(pod)
        default: break
        }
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
        guard let pod = context.view[key], !pod.isBeingDeleted,
            let node = context.view.object(.node, "", pod.podNode)
        else { return plan }
        let taints = Self.taints(of: node)
        guard !taints.isEmpty,
            let due = evictionTime(of: pod, taints: taints, now: context.now)
        else { return plan }
        guard due <= context.now else {
            plan.requeue(at: due, now: context.now)
            return plan
        }
        plan.record(
            EventRecord(
                .normal, "TaintManagerEviction",
                "Marking for deletion Pod \(pod.namespace)/\(pod.name)", about: pod))
        var doomed = pod
        var status = pod.status
        status.setCondition(
            Condition(
                type: "DisruptionTarget", status: "True", reason: "DeletionByTaintManager",
                message: "Taint manager: deleting due to NoExecute taint"), now: context.now)
        doomed.status = status
        plan.delete(doomed, now: context.now)
        return plan
    }

    /// When the pod must go; nil if it tolerates every taint for good.
    private func evictionTime(of pod: Object, taints: [JSON], now: WallTime) -> WallTime? {
        let tolerations = pod.spec["tolerations"]?.elements ?? []
        // A pod that arrives on a tainted node gets its whole time too.
        let arrival =
            pod.status.condition("PodScheduled")?.time("lastTransitionTime")
            ?? pod.creationTimestamp
        var due: WallTime?
        for taint in taints {
            let matching = tolerations.filter { Toleration.tolerates($0, taint) }
            let added = taint.time("timeAdded") ?? firstSeen[pod.podNode]?[taint] ?? now
            if matching.isEmpty { return min(due ?? now, now) }
            let seconds = matching.compactMap { $0["tolerationSeconds"]?.intValue }.min()
            guard let seconds else { continue }
            let time = max(added, arrival ?? added).adding(seconds: max(0, seconds))
            due = min(due ?? time, time)
        }
        return due
    }
}
