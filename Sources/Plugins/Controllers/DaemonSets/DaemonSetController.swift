import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Keeps one pod of each DaemonSet on every eligible node.
struct DaemonSetController: Reconciler {
    /// The latest pod that ended on a node, and when it is replaced.
    private struct Backoff {
        var uid: String
        var seconds: Int64
        var due: WallTime
    }

    private static let backoffSecondsMax: Int64 = 900

    let component: String = "daemonset-controller"
    private var nodes: [String: DaemonTemplate.Node] = [:]
    /// By the DaemonSet's UID.
    private var rosters: [String: DaemonRoster] = [:]
    /// By DaemonSet, then by node.
    private var backoffs: [ObjectReference: [String: Backoff]] = [:]

    var observedKinds: [ResourceKind]? { [.daemonSet, .controllerRevision, .pod, .node] }

    var indexes: [ResourceKind: [ObjectIndex]] { ClusterView.adoptionIndexes(.daemonSet) }

    mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        switch change.kind {
        case .daemonSet:
            if change.old?.generation != change.new?.generation { backoffs[change.reference] = nil }
            if let old: Object = change.old, old.uid != change.new?.uid { rosters[old.uid] = nil }
            dirty.mark(change.reference)
        case .pod:
            note(change.old, isPresent: false)
            note(change.new, isPresent: true)
            dirty.markOwners(.daemonSet, of: change, in: view)
        case .controllerRevision: dirty.markOwners(.daemonSet, of: change, in: view)
        case .node:
            let name: String = change.latest.name
            let node: DaemonTemplate.Node? = change.new.map {
                .init(labels: $0.labels, taints: CoreV1.Node($0).spec.taints.map(\.json))
            }
            guard node != nodes[name] else { return }
            nodes[name] = node
            for set in view.all(.daemonSet) {
                dirty.mark(set)
                rosters[set.uid]?.invalidate(node: name)
                if node == nil { backoffs[ObjectReference(set)]?[name] = nil }
            }
        default: break
        }
    }

    private mutating func note(_ pod: Object?, isPresent: Bool) {
        guard !rosters.isEmpty, let pod, let uid: String = pod.controllerOwner?.uid else { return }
        if rosters[uid]?.note(pod, isPresent: isPresent) == false { rosters[uid] = nil }
    }

    /// All pods are read only when the DaemonSet has changed, or has pods to adopt or release.
    private mutating func survey(_ work: inout WorkloadPlan) -> (DaemonRoster, RevisionHistory)? {
        let set: Object = work.owner
        var roster: DaemonRoster? = rosters.removeValue(forKey: set.uid)
        var pods: [Object]?
        if roster?.describes(set) != true || !work.view.orphans(.pod, selectedBy: set).isEmpty {
            roster = nil
            pods = work.claim(.pod)
            if pods == nil { return nil }
        }
        guard let history = RevisionHistory.sync(hashLabel: RevisionHistory.podLabel, &work)
        else { return nil }
        if roster?.template.hash != history.latest.label(RevisionHistory.podLabel) ?? "" {
            guard let owned: [Object] = pods ?? work.claim(.pod) else { return nil }
            roster = DaemonRoster(
                set, revision: history.latest, nodes: Set(nodes.keys), pods: owned)
        }
        roster?.refresh(nodes, &work)
        rosters[set.uid] = roster
        return roster.map { ($0, history) }
    }

    mutating func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        WorkloadPlan.make(key, &context) { work in
            guard let (roster, history) = survey(&work) else { return nil }
            let spec: AppsV1.DaemonSetSpec = AppsV1.DaemonSet(work.owner).spec
            let rollout = DaemonRollout(roster: roster)
            if !work.owner.isBeingDeleted {
                for node in roster.nodes(where: \.hasEnded) {
                    for pod in roster.pods(on: node, in: work.view) where pod.podHasEnded {
                        deleteEnded(pod, key, &work)
                    }
                }
                rollout.advance(spec.updateStrategy, &work)
                let used: Set<String?> = Set(roster.groups.keys.flatMap(\.revisions))
                history.prune(limit: spec.revisionHistoryLimit, &work) {
                    used.contains($0.label(RevisionHistory.podLabel))
                }
            }
            var status: AppsV1.DaemonSetStatus = rollout.status(of: work.owner)
            if history.collisions > 0 { status.collisionCount = history.collisions }
            return status.json
        }
    }

    /// Waits twice as long for each pod in a row that ends on the same node.
    private mutating func deleteEnded(
        _ pod: Object, _ key: ObjectReference, _ work: inout WorkloadPlan
    ) {
        guard !pod.isBeingDeleted else { return }
        var backoff = Backoff(uid: pod.uid, seconds: 0, due: work.steadyNow)
        if let last: Backoff = backoffs[key]?[pod.podNode] {
            if work.view.object(uid: last.uid) != nil {
                backoff = last
            } else if work.steadyNow < last.due.adding(seconds: Self.backoffSecondsMax) {
                backoff.seconds = min(max(1, last.seconds * 2), Self.backoffSecondsMax)
                backoff.due = last.due.adding(seconds: backoff.seconds)
            }
        }
        backoff.due = max(backoff.due, work.steadyNow)
        backoffs[key, default: [:]][pod.podNode] = backoff
        let wait: Int64 = backoff.due.microseconds - work.steadyNow.microseconds
        let due = WallTime(microseconds: work.now.microseconds + wait)
        guard work.isDue(due), work.delete(pod) else { return }
        let place: String = "on node \(pod.podNode)"
        if pod.podPhase == "Failed" {
            work.record(.warning, "FailedDaemonPod", "Pod \(pod.name) failed \(place)")
        } else {
            work.record(.normal, "SucceededDaemonPod", "Pod \(pod.name) ended \(place)")
        }
    }
}
