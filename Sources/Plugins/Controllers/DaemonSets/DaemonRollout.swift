import Basics
import Documents
import Kinds
import Objects
import Views

/// Decides which nodes get or lose a pod of a DaemonSet.
struct DaemonRollout {
    private struct Slot {
        let node: String
        let placement: DaemonTemplate.Placement
        /// Includes pods that are terminating or have ended.
        let podCount: Int
        /// Bound pods first, then ready ones, then the oldest.
        let active: [Object]
    }

    private let template: DaemonTemplate
    private let available: Set<String>
    private let slots: [Slot]
    /// Unbound pods whose node is gone. The pod collector handles bound ones.
    private let strays: [Object]

    init(
        _ template: DaemonTemplate, nodes: [String: DaemonTemplate.Node], pods: [Object],
        available: Set<String>
    ) {
        let byNode: [String?: [Object]] = Dictionary(grouping: pods, by: DaemonTemplate.node)
        self.template = template
        self.available = available
        slots = nodes.sorted { $0.key < $1.key }.map { name, node in
            let own: [Object] = byNode[name] ?? []
            return Slot(
                node: name, placement: template.placement(name, node), podCount: own.count,
                active: own.filter(\.podIsActive).sorted(by: Self.precedes))
        }
        strays = pods.filter { pod in
            guard pod.podNode.isEmpty, let name = DaemonTemplate.node(of: pod) else { return false }
            return nodes[name] == nil
        }
    }

    private static func precedes(_ left: Object, _ right: Object) -> Bool {
        if left.podNode.isEmpty != right.podNode.isEmpty { return right.podNode.isEmpty }
        if left.podIsReady != right.podIsReady { return left.podIsReady }
        return (left.creationTimestamp?.seconds ?? 0) < (right.creationTimestamp?.seconds ?? 0)
    }

    private var wanted: [Slot] { slots.filter { $0.placement == .wanted } }

    func advance(_ strategy: AppsV1.DaemonSetUpdateStrategy, _ work: inout WorkloadPlan) {
        let total: Int64 = Int64(max(1, wanted.count))
        let rolling: AppsV1.RollingUpdateDaemonSet = strategy.rollingUpdate
        let isRolling: Bool = strategy.type != "OnDelete"
        let surge: Int64 =
            isRolling ? Share.scaled(rolling.maxSurge ?? 0, of: total, roundingUp: true) : 0
        for pod in strays + slots.flatMap({ surplus($0, surges: surge > 0) }) { work.delete(pod) }
        var targets: [String] = wanted.filter { $0.podCount == 0 }.map(\.node)
        if surge > 0 {
            targets += surgeTargets(limit: surge)
        } else if isRolling {
            let limit = Share.scaled(rolling.maxUnavailable ?? 1, of: total, roundingUp: true)
            for pod in outdated(unavailableLimit: max(1, limit)) { work.delete(pod) }
        }
        let existing: Int = slots.reduce(0) { $0 + $1.podCount }
        for node in targets.prefix(work.allowedPods(existing: existing, wanted: targets.count)) {
            if work.create(.pod, template.pod(on: node)) == nil { break }
        }
    }

    /// With a surge, a node keeps an old pod until the new one is available.
    private func surplus(_ slot: Slot, surges: Bool) -> [Object] {
        if slot.placement == .excluded { return slot.active }
        guard surges, let new: Object = slot.active.first(where: template.isUpdated) else {
            return Array(slot.active.dropFirst())
        }
        let old: Object? =
            available.contains(new.uid)
            ? nil : slot.active.first { $0.podIsReady && !template.isUpdated($0) }
        return slot.active.filter { $0.uid != new.uid && $0.uid != old?.uid }
    }

    /// The nodes that get a new pod beside the old one. Replacing an unavailable pod is free.
    private func surgeTargets(limit: Int64) -> [String] {
        let busy: Int = wanted.count { slot in
            slot.podCount > 1
                || slot.active.contains { template.isUpdated($0) && !available.contains($0.uid) }
        }
        var spare: Int64 = limit - Int64(busy)
        return wanted.filter { $0.podCount == 1 && mayReplace($0, &spare) }.map(\.node)
    }

    private func outdated(unavailableLimit: Int64) -> [Object] {
        var spare: Int64 = unavailableLimit - Int64(wanted.count { !isServed($0) })
        return slots.filter { $0.placement != .excluded && mayReplace($0, &spare) }
            .flatMap(\.active)
    }

    private func mayReplace(_ slot: Slot, _ spare: inout Int64) -> Bool {
        guard slot.active.count == 1, !template.isUpdated(slot.active[0]) else { return false }
        guard isServed(slot) else { return true }
        spare -= 1
        return spare >= 0
    }

    private func isServed(_ slot: Slot) -> Bool {
        slot.active.contains { available.contains($0.uid) }
    }

    func status(of set: Object) -> AppsV1.DaemonSetStatus {
        let pods: [Object] = wanted.compactMap(\.active.first)
        var status = AppsV1.DaemonSetStatus(set.status)
        status.observedGeneration = set.generation
        status.desiredNumberScheduled = Int64(wanted.count)
        status.currentNumberScheduled = Int64(pods.count)
        status.numberMisscheduled = Int64(slots.count { !$0.active.isEmpty } - pods.count)
        status.numberReady = Int64(pods.count(where: \.podIsReady))
        status.updatedNumberScheduled = Int64(pods.count(where: template.isUpdated))
        status.numberAvailable = Int64(wanted.count(where: isServed))
        status.numberUnavailable = status.desiredNumberScheduled - status.numberAvailable
        return status
    }
}
