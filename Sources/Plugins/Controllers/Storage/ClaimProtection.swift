import Basics
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Keeps a deleted claim until no scheduled pod uses it.
struct ClaimProtection: Reconciler {
    /// Pods by the `namespace/name` of their claims.
    private static let byClaim: ObjectIndex = ObjectIndex { cached in
        guard let pod: Object = cached.object else { return [] }
        let keys: [String] = VolumeRules.claims(of: pod).map { "\(pod.namespace)/\($0.name)" }
        return keys.count > 1 ? Array(Set(keys)) : keys
    }

    let component: String = "pvc-protection-controller"

    var indexes: [ResourceKind: [ObjectIndex]] { [.pod: [Self.byClaim]] }

    static func users(of claim: Object, in view: borrowing ClusterView) -> [Object] {
        view.all(.pod, index: byClaim, key: "\(claim.namespace)/\(claim.name)")
    }

    var observedKinds: [ResourceKind]? { [.persistentVolumeClaim, .pod] }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .persistentVolumeClaim { dirty.mark(change.reference) }
        guard change.kind == .pod, view.count(.persistentVolumeClaim) > 0,
            let pod: Object = change.old
        else { return }
        for claim in VolumeRules.claims(of: pod) {
            dirty.mark(
                ObjectReference(.persistentVolumeClaim, namespace: pod.namespace, name: claim.name))
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let object: Object = context.view[key] else { return plan }
        let users: [Object] = object.isBeingDeleted ? Self.users(of: object, in: context.view) : []
        var claim = CoreV1.PersistentVolumeClaim(object)
        claim.metadata.protect(
            with: "kubernetes.io/pvc-protection", isInUse: users.contains { holds($0, object) })
        plan.update(object, to: claim.json)
        return plan
    }

    private func holds(_ pod: Object, _ claim: Object) -> Bool {
        if ClusterMutant.isOn(.claimInUseRemoved) { return false }
        // In a foreground deletion a stopped pod waits for the claims that it owns.
        let isOwner: Bool = claim.controllerOwner?.uid == pod.uid
        let hasStopped: Bool =
            pod.isBeingDeleted && (pod.podHasEnded || pod.deletionGracePeriodSeconds == 0)
        if pod.podNode.isEmpty || (isOwner && hasStopped) { return false }
        return VolumeRules.claims(of: pod).contains {
            $0.name == claim.name && (isOwner || !$0.isEphemeral)
        }
    }
}

extension MetaV1.ObjectMeta {
    /// Keeps the finalizer until the object is both deleted and unused.
    mutating func protect(with finalizer: String, isInUse: Bool) {
        if deletionTimestamp == nil {
            if !finalizers.contains(finalizer) { finalizers.append(finalizer) }
        } else if !isInUse {
            finalizers.removeAll { $0 == finalizer }
        }
    }
}
