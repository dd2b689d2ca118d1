import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Keeps one pod with a stable name, host name and volume claims for each ordinal.
struct StatefulSetController: Reconciler {
    let component: String = "statefulset-controller"

    var observedKinds: [ResourceKind]? {
        [.statefulSet, .controllerRevision, .pod, .persistentVolumeClaim]
    }

    var indexes: [ResourceKind: [ObjectIndex]] { ClusterView.adoptionIndexes(.statefulSet) }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        guard view.count(.statefulSet) > 0 else { return }
        switch change.kind {
        case .statefulSet: dirty.mark(change.reference)
        case .controllerRevision: dirty.markOwners(.statefulSet, of: change, in: view)
        case .pod:
            dirty.markOwners(.statefulSet, of: change, in: view)
            if change.isDeletion { markNamesakes(of: change.reference, in: view, &dirty) }
        case .persistentVolumeClaim: markNamesakes(of: change.reference, in: view, &dirty)
        default: break
        }
    }

    /// Marks the sets that could use this name: `SET-ORDINAL` or `TEMPLATE-SET-ORDINAL`.
    private func markNamesakes(
        of key: ObjectReference, in view: borrowing ClusterView, _ dirty: inout DirtyKeys
    ) {
        var words: [Substring] = key.name.split(separator: "-", omittingEmptySubsequences: false)
        guard let last: Substring = words.popLast(), Int64(last) != nil else { return }
        for start in words.indices {
            let name: String = words[start...].joined(separator: "-")
            if let set = view.object(.statefulSet, key.namespace, name) { dirty.mark(set) }
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        WorkloadPlan.make(key, &context) { work in
            let members = StatefulMembers(work.owner)
            guard let pods = work.claim(.pod, adopts: { members.ordinal(of: $0) != nil }),
                let history = RevisionHistory.sync(
                    hashLabel: "controller.kubernetes.io/hash", &work)
            else { return nil }
            let rollout = StatefulRollout(
                members, pods: pods, history: history,
                available: work.available(pods, minReadySeconds: members.spec.minReadySeconds))
            if !work.owner.isBeingDeleted { rollout.advance(&work) }
            return rollout.status.json
        }
    }
}
