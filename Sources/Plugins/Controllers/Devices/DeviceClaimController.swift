import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// Frees the devices of a ResourceClaim whose pods are done, and deletes it if it was made for one.
struct DeviceClaimController: Reconciler {
    let component: String = "resource-claim-controller"

    var observedKinds: [ResourceKind]? { [.pod, .resourceClaim] }

    /// Whether nothing of the pod runs, or ever will.
    static func isDone(_ pod: Object) -> Bool {
        pod.podHasEnded || (pod.isBeingDeleted && pod.podNode.isEmpty)
    }

    private static func isGenerated(_ claim: Object) -> Bool {
        claim.annotation(PodClaimController.entryAnnotation) != nil
            || claim.annotation(DeviceClaims.extendedAnnotation) != nil
    }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .resourceClaim { return dirty.mark(change.reference) }
        guard change.kind == .pod, view.count(.resourceClaim) > 0, let old: Object = change.old,
            change.new?.uid != old.uid || Self.isDone(change.latest)
        else { return }
        for name in [old, change.latest].flatMap(DeviceClaims.uses).compactMap(\.claim) {
            dirty.mark(ObjectReference(.resourceClaim, namespace: old.namespace, name: name))
        }
        for claim in view.controlled(.resourceClaim, byUID: old.uid) { dirty.mark(claim) }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let claim: Object = context.view[key] else { return plan }
        let view: ClusterView = context.view
        let before = DeviceClaims.consumers(of: claim)
        let consumers = before.filter { consumer in
            guard consumer.resource == "pods", consumer.apiGroup.isEmpty else { return true }
            let pod = view.object(.pod, claim.namespace, consumer.name)
            return pod.map { $0.hasUID(consumer.uid) && !Self.isDone($0) } ?? false
        }
        var changed: Object = claim
        // The finalizer marks an allocation as the scheduler's; others free their own.
        let isOurs: Bool = claim.finalizers.contains(DeviceClaims.finalizer)
        let isFree: Bool = consumers.isEmpty && (!before.isEmpty || claim.isBeingDeleted)
        if isOurs, !DeviceClaims.allocation(of: claim).exists {
            changed.finalizers.removeAll { $0 == DeviceClaims.finalizer }
        } else if isOurs, isFree {
            changed = DeviceClaims.deallocating(claim)
        } else if consumers.count < before.count {
            var released = ResourceV1.ResourceClaim(claim)
            released.status.reservedFor = consumers
            changed.json = released.json
        } else if consumers.isEmpty, Self.isGenerated(claim),
            let owner = claim.controllerOwner, let pod = view.object(uid: owner.uid),
            pod.kind == .pod, Self.isDone(pod)
        {
            plan.delete(claim, now: context.now)
        }
        plan.update(claim, to: changed.json)
        return plan
    }
}
