public import Basics
import Documents
import Kinds
public import Objects
public import Reconciling

/// Tells dead nodes by their silence, and marks nodes with the taints of their conditions.
///
/// A node speaks by renewing its Lease or its status. What counts is when this process saw the
/// change on the view's `uptime`, so that neither wall clocks nor an outage of the store matter.
public struct NodeLifecycleController: Reconciler {
    /// Silence after which a node counts as lost.
    public static let graceSeconds: Int64 = 50
    static let leaseNamespace = "kube-node-lease"
    /// In each zone, at most one node in this time gets the taint that drives its pods away.
    private static let evictionPauseMilliseconds: UInt64 = 10_000

    public let component = "node-controller"
    private var lastSeen: [String: MonotonicTime] = [:]
    /// By zone.
    private var lastEviction: [String: MonotonicTime] = [:]
    /// When nodes may be tainted that were lost together with all others.
    private var notBefore: [String: MonotonicTime] = [:]
    private var health: ZoneHealth = ZoneHealth()
    private var unready: Set<String> = []
    /// These count as alive without a heartbeat.
    private let presumedAlive: Set<String>

    public init(presumedAlive: Set<String> = []) { self.presumedAlive = presumedAlive }

    public var observedKinds: [ResourceKind]? { [.node, .lease] }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        let reference = change.reference
        if change.kind == .lease {
            guard reference.namespace == Self.leaseNamespace, change.new != nil else { return }
            let node = ObjectReference(.node, namespace: "", name: reference.name)
            // A lease renewed in time changes nothing but the time.
            let wasKnown = lastSeen.updateValue(view.uptime, forKey: reference.name) != nil
            if !wasKnown || change.old == nil { dirty.mark(node) }
            return
        }
        guard change.kind == .node else { return }
        let zones: [String] = [change.old, change.new].compactMap { $0.map(ZoneHealth.zone) }
        let before: [ZoneHealth.Pace] = zones.map(health.pace)
        let wasEverythingLost: Bool = health.isEverythingLost
        health.count(change.old, by: -1)
        health.count(change.new, by: 1)
        if let node: Object = change.new, Self.readiness(of: node) != "True" {
            unready.insert(reference.name)
        } else {
            unready.remove(reference.name)
        }
        if zones.map(health.pace) != before {
            for name in unready.sorted() {
                dirty.mark(ObjectReference(.node, namespace: "", name: name))
            }
        }
        if wasEverythingLost, !health.isEverythingLost, change.old != nil {
            // The first node is back. The others get their time to follow.
            let grace = UInt64(Self.graceSeconds) * 1000
            for name in unready { notBefore[name] = view.uptime.advanced(milliseconds: grace) }
        }
        if !unready.contains(reference.name) { notBefore[reference.name] = nil }
        guard let node = change.new else {
            lastSeen[reference.name] = nil
            return
        }
        if lastSeen[reference.name] == nil
            || Self.heartbeat(of: node) != change.old.flatMap(Self.heartbeat)
        {
            lastSeen[reference.name] = view.uptime
        }
        dirty.mark(node)
    }

    private static func heartbeat(of node: Object) -> JSON? {
        node.status.condition("Ready")?["lastHeartbeatTime"]
    }

    private static func readiness(of node: Object) -> String {
        node.status.condition("Ready")?["status"]?.stringValue ?? "Unknown"
    }

    public mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        var plan = Plan()
        guard let node = context.view[key] else { return plan }
        let now = context.now
        let seen: MonotonicTime = lastSeen[node.name] ?? context.view.uptime
        lastSeen[node.name] = seen
        var changed = node
        let deadline = seen.advanced(milliseconds: UInt64(Self.graceSeconds) * 1000)
        if !presumedAlive.contains(node.name), plan.isDue(deadline, uptime: context.view.uptime) {
            declareUnknown(&changed, now: now)
        }
        if ClusterMutant.isOn(.clockStepLosesNodes),
            let lease: Object = context.view.object(.lease, Self.leaseNamespace, node.name),
            lease.spec.time("renewTime")?.adding(seconds: Self.graceSeconds) ?? now < now
        {
            declareUnknown(&changed, now: now)
        }
        let readiness = Self.readiness(of: changed)
        updateTaints(&changed, readiness, context, &plan)
        let wasReady = Self.readiness(of: node) == "True"
        if wasReady, readiness != "True" {
            plan.record(
                EventRecord(
                    .normal, "NodeNotReady",
                    "Node \(node.name) status is now: NodeNotReady", about: node))
        }
        if readiness != "True" { markPods(on: node, context, &plan) }
        plan.update(node, to: changed.json)
        return plan
    }

    private func declareUnknown(_ node: inout Object, now: WallTime) {
        var status = node.status
        for type in ["Ready", "MemoryPressure", "DiskPressure", "PIDPressure"] {
            let old = status.condition(type)
            if old?["status"]?.stringValue == "Unknown" { continue }
            var entry: JSON = ["type": .string(type), "status": "Unknown"]
            entry["lastHeartbeatTime"] =
                old?["lastHeartbeatTime"]
                ?? .string((node.creationTimestamp ?? now).rfc3339)
            entry["lastTransitionTime"] = .string(now.rfc3339)
            entry["reason"] = old == nil ? "NodeStatusNeverUpdated" : "NodeStatusUnknown"
            entry["message"] =
                old == nil
                ? "Kubelet never posted node status." : "Kubelet stopped posting node status."
            status.setCondition(entry)
        }
        node.status = status
    }

    /// Pods on a node that is not ready serve nobody, whatever they last said.
    private func markPods(on node: Object, _ context: ReconcileContext, _ plan: inout Plan) {
        for pod in context.view.pods(onNode: node.name) where pod.podIsReady {
            guard plan.byteCount < 4 << 20, plan.writes.count < 1000 else {
                return plan.requeue(afterMilliseconds: 1)
            }
            var status = pod.status
            guard var ready = status.condition("Ready") else { continue }
            ready["status"] = "False"
            ready["lastTransitionTime"] = .string(context.now.rfc3339)
            status.setCondition(ready)
            var changed = pod.json
            changed["status"] = status
            plan.update(pod, to: changed)
            plan.record(
                EventRecord(.warning, "NodeNotReady", "Node is not ready", about: pod))
        }
    }

    // MARK: Taints

    private mutating func updateTaints(
        _ node: inout Object, _ readiness: String, _ context: ReconcileContext,
        _ plan: inout Plan
    ) {
        let now = context.now
        let status = node.status
        var taints = NodeTaints(node)
        taints.set(NodeTaint.notReady, "NoSchedule", readiness == "False", now: now)
        taints.set(NodeTaint.unreachable, "NoSchedule", readiness == "Unknown", now: now)
        for (type, taint) in [
            ("MemoryPressure", NodeTaint.memoryPressure),
            ("DiskPressure", NodeTaint.diskPressure),
            ("PIDPressure", NodeTaint.pidPressure),
            ("NetworkUnavailable", NodeTaint.networkUnavailable),
        ] {
            taints.set(taint, "NoSchedule", status.conditionIsTrue(type), now: now)
        }
        taints.set(
            NodeTaint.unschedulable, "NoSchedule",
            node.spec["unschedulable"]?.boolValue ?? false, now: now)
        let evicted = readiness == "False" ? NodeTaint.notReady : NodeTaint.unreachable
        let other = readiness == "False" ? NodeTaint.unreachable : NodeTaint.notReady
        let isMarked =
            taints.has(NodeTaint.notReady, "NoExecute")
            || taints.has(NodeTaint.unreachable, "NoExecute")
        // A node that has never reported is not lost before its grace period ends.
        let isWell: Bool = readiness == "True" || status.condition("Ready") == nil
        if isWell || !mayEvict(node, isMarked, context.view.uptime, &plan) {
            taints.set(evicted, "NoExecute", false, now: now)
            taints.set(other, "NoExecute", false, now: now)
        } else {
            taints.set(other, "NoExecute", false, now: now)
            taints.set(evicted, "NoExecute", true, now: now)
        }
        taints.write(to: &node)
    }

    /// Not when all nodes are lost, for then more likely we are; and not many at a time.
    private mutating func mayEvict(
        _ node: Object, _ isMarked: Bool, _ uptime: MonotonicTime, _ plan: inout Plan
    ) -> Bool {
        let zone: String = ZoneHealth.zone(of: node)
        let pace: ZoneHealth.Pace = health.pace(in: zone)
        if pace == .withdrawn { return false }
        if isMarked { return true }
        if pace == .paused { return false }
        if let time = notBefore[node.name], !plan.isDue(time, uptime: uptime) { return false }
        let pause: UInt64 = Self.evictionPauseMilliseconds * (pace == .slow ? 10 : 1)
        if let next: MonotonicTime = lastEviction[zone]?.advanced(milliseconds: pause),
            !plan.isDue(next, uptime: uptime)
        {
            return false
        }
        lastEviction[zone] = uptime
        return true
    }
}
