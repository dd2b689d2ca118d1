public import Basics
import Documents
import Kinds
import ObjectCache
public import Objects
public import Reconciling

/// Removes pods that nothing else will: of nodes that are gone, and terminating ones that no node
/// has or whose node is out of service.
public struct PodCollector: Reconciler {
    /// A node may come back under its name within this time.
    public static let quarantineSeconds: Int64 = 40

    public let component = "pod-garbage-collector"
    /// When nodes that pods name were found missing.
    private var missingSince: [String: MonotonicTime] = [:]

    public init() {}

    public var observedKinds: [ResourceKind]? { [.node, .pod] }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        switch change.kind {
        case .node:
            if change.isDeletion {
                missingSince[change.reference.name] = view.uptime
                for pod in view.pods(onNode: change.reference.name) { dirty.mark(pod) }
            } else {
                missingSince[change.reference.name] = nil
                if Self.isOutOfService(change.new), !Self.isOutOfService(change.old) {
                    for pod in view.pods(onNode: change.reference.name) { dirty.mark(pod) }
                }
            }
        case .pod:
            guard let pod = change.new else { return }
            if pod.isBeingDeleted {
                dirty.mark(pod)
            } else if !pod.podNode.isEmpty, change.old?.podNode != pod.podNode {
                if view.entry(ObjectReference(.node, namespace: "", name: pod.podNode)) == nil {
                    dirty.mark(pod)
                }
            }
        default: break
        }
    }

    public mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        var plan = Plan()
        guard let pod = context.view[key] else { return plan }
        if pod.podNode.isEmpty {
            if pod.isBeingDeleted { remove(pod, nil, context, &plan) }
            return plan
        }
        if let node = context.view.object(.node, "", pod.podNode) {
            if pod.isBeingDeleted, Self.isOutOfService(node) {
                remove(pod, nil, context, &plan)
                plan.require(node)
            }
            return plan
        }
        let since = missingSince[pod.podNode] ?? context.view.uptime
        missingSince[pod.podNode] = since
        let due = since.advanced(milliseconds: UInt64(Self.quarantineSeconds) * 1000)
        guard plan.isDue(due, uptime: context.view.uptime) else { return plan }
        let condition = Condition(
            type: "DisruptionTarget", status: "True", reason: "DeletionByPodGC",
            message: "PodGC: node no longer exists")
        remove(pod, condition, context, &plan)
        plan.requireAbsent(ObjectReference(.node, namespace: "", name: pod.podNode))
        return plan
    }

    /// An administrator has declared that the node is shut down.
    private static func isOutOfService(_ node: Object?) -> Bool {
        guard let node, !node.status.conditionIsTrue("Ready") else { return false }
        if ClusterMutant.isOn(.lostNodeFreesOrdinal) { return true }
        let taints: [JSON] = node.spec["taints"]?.elements ?? []
        return taints.contains { $0["key"] == "node.kubernetes.io/out-of-service" }
    }

    /// Deletes at once; a pod held by finalizers is at least marked as failed.
    private func remove(
        _ pod: Object, _ condition: Condition?, _ context: ReconcileContext, _ plan: inout Plan
    ) {
        var doomed = pod
        if !pod.podHasEnded {
            var status = pod.status
            status["phase"] = "Failed"
            status.setCount("observedGeneration", pod.generation)
            doomed.status = status
            if let condition { doomed.setPodCondition(condition, now: context.now) }
        }
        if pod.deletionGracePeriodSeconds == 0, !pod.finalizers.isEmpty {
            return plan.update(pod, to: doomed.json)
        }
        var options = DeleteOptions()
        options.gracePeriodSeconds = 0
        plan.delete(doomed, options, now: context.now)
    }
}
