import Basics
import Documents
import Kinds
import Objects
import Views

/// The order in which a StatefulSet creates, removes and updates its pods.
struct StatefulRollout {
    private let members: StatefulMembers
    private let pods: [Int64: Object]
    private let ascending: [(key: Int64, value: Object)]
    private let history: RevisionHistory
    private let available: Set<String>
    /// The last revision that was rolled out completely.
    private let current: Object
    /// The lowest ordinal that gets the latest revision.
    private let partition: Int64

    init(
        _ members: StatefulMembers, pods list: [Object], history: RevisionHistory,
        available: Set<String>
    ) {
        var byOrdinal: [Int64: Object] = [:]
        for pod in list {
            if let ordinal: Int64 = members.ordinal(of: pod) { byOrdinal[ordinal] = pod }
        }
        self.members = members
        self.history = history
        self.available = available
        pods = byOrdinal
        ascending = byOrdinal.sorted { $0.key < $1.key }
        let isComplete: Bool =
            byOrdinal.count == members.ordinals.count
            && byOrdinal.values.allSatisfy { $0.podIsReady && Self.runs($0, history.latest) }
        let recorded: String = AppsV1.StatefulSet(members.set).status.currentRevision
        current = isComplete ? history.latest : history.revision(named: recorded) ?? history.latest
        partition = members.ordinals.lowerBound.saturatingAdd(
            members.spec.updateStrategy.rollingUpdate.partition ?? 0)
    }

    private var isOrdered: Bool { members.spec.podManagementPolicy != "Parallel" }

    private static func runs(_ pod: Object, _ revision: Object) -> Bool {
        !pod.isBeingDeleted && pod.label(RevisionHistory.podLabel) == revision.name
    }

    func advance(_ work: inout WorkloadPlan) {
        let used: Set<String> = Set(pods.values.compactMap { $0.label(RevisionHistory.podLabel) })
        history.prune(limit: members.spec.revisionHistoryLimit, &work) {
            $0.name == current.name || used.contains($0.name)
        }
        // The first ordinal of an ordered set that holds up those after it.
        let turn: Int64? =
            isOrdered
            ? members.ordinals.first { (pods[$0]?.uid).map(available.contains) != true } : nil
        // A claim must name its pod as the owner before that pod is deleted, but not while the
        // scale-down cannot begin.
        let reached = ascending.filter { turn == nil || members.ordinals.contains($0.key) }
        guard members.applyRetention(reached, &work) else { return }
        repair(turn: turn, &work)
        let isFilled: Bool = scaleUp(&work)
        if isOrdered, !isFilled { return }
        let surplus: [Object] = ascending.filter { !members.ordinals.contains($0.key) }.map(\.value)
        scaleDown(surplus, &work)
        if isOrdered, !surplus.isEmpty { return }
        if members.spec.updateStrategy.type != "OnDelete" { update(&work) }
    }

    /// A failed pod keeps its logs until it is its turn to be replaced.
    private func repair(turn: Int64?, _ work: inout WorkloadPlan) {
        for (ordinal, pod) in ascending where !pod.isBeingDeleted {
            if pod.podHasEnded {
                guard turn == nil || turn == ordinal else { continue }
                // A node may reject every replacement at once.
                let created: WallTime = pod.creationTimestamp ?? WallTime(seconds: 0)
                if work.hasPassed(seconds: 2, since: created) { work.delete(pod) }
            } else if members.ordinals.contains(ordinal) {
                work.update(pod, to: members.labelled(pod, ordinal))
                if pod.podPhase == "Pending" { members.createClaims(ordinal, &work) }
            }
        }
    }

    /// The lowest ordinal whose missing pod is created from the latest revision. Without
    /// `rollingUpdate` settings, those that the rollout has not reached keep the current one.
    private var frontier: Int64 {
        let strategy: AppsV1.StatefulSetUpdateStrategy = members.spec.updateStrategy
        guard strategy.type == "RollingUpdate", !strategy.rollingUpdate.exists else {
            return partition
        }
        return ascending.last { ordinal, pod in
            members.ordinals.contains(ordinal)
                && !(Self.runs(pod, history.latest) && available.contains(pod.uid))
        }?.key ?? partition
    }

    /// Returns whether every ordinal has an available pod.
    private func scaleUp(_ work: inout WorkloadPlan) -> Bool {
        let present: Int = pods.keys.count { members.ordinals.contains($0) }
        var allowed: Int = work.allowedPods(
            existing: pods.count, wanted: members.ordinals.count - present)
        var isFilled: Bool = true
        let frontier: Int64 = frontier
        for ordinal in members.ordinals {
            if let pod: Object = pods[ordinal] {
                if available.contains(pod.uid) { continue }
            } else {
                guard allowed > 0 else { return false }
                allowed -= 1
                if members.createClaims(ordinal, &work) {
                    let revision: Object = ordinal < frontier ? current : history.latest
                    _ = work.create(.pod, members.pod(ordinal, revision: revision))
                }
            }
            isFilled = false
            if isOrdered { break }
        }
        return isFilled
    }

    private func scaleDown(_ surplus: [Object], _ work: inout WorkloadPlan) {
        guard isOrdered else {
            for pod in surplus.reversed() { work.delete(pod) }
            return
        }
        guard let highest: Object = surplus.last else { return }
        // An unavailable pod goes only if it is the only one.
        if available.contains(highest.uid)
            || surplus.dropLast().allSatisfy({ available.contains($0.uid) })
        {
            work.delete(highest)
        }
    }

    private func update(_ work: inout WorkloadPlan) {
        let replicas = Int64(members.ordinals.count)
        let share: JSON? = members.spec.updateStrategy.rollingUpdate.maxUnavailable
        let limit: Int64 = max(1, Share.scaled(share ?? 1, of: replicas, roundingUp: false))
        let healthy: Int = pods.count {
            members.ordinals.contains($0.key) && available.contains($0.value.uid)
        }
        // Without maxUnavailable, only the pods that were already updated hold up the next one.
        var spare: Int64 = share == nil ? 1 : limit - (replicas - Int64(healthy))
        var inProgress: Int64 = 0
        for ordinal in members.ordinals.reversed() {
            guard ordinal >= partition, inProgress < limit, let pod = pods[ordinal] else { return }
            let isAvailable: Bool = available.contains(pod.uid)
            if Self.runs(pod, history.latest) {
                if !isAvailable { inProgress += 1 }
            } else if !isAvailable || spare > 0 {
                work.delete(pod)
                inProgress += 1
                if isAvailable { spare -= 1 }
            }
        }
    }

    var status: AppsV1.StatefulSetStatus {
        var status = AppsV1.StatefulSetStatus(members.set.status)
        status.observedGeneration = members.set.generation
        status.replicas = Int64(pods.count)
        status.readyReplicas = Int64(pods.values.count { $0.podIsActive && $0.podIsReady })
        status.availableReplicas = Int64(pods.values.count { available.contains($0.uid) })
        status.currentReplicas = Int64(pods.values.count { Self.runs($0, current) })
        status.updatedReplicas = Int64(pods.values.count { Self.runs($0, history.latest) })
        status.currentRevision = current.name
        status.updateRevision = history.latest.name
        status.collisionCount = history.collisions
        return status
    }
}
