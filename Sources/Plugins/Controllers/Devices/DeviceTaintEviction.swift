import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import PodRules
import Reconciling
import Views

/// Deletes the pods that use a device with a `NoExecute` taint that their claim does not tolerate.
struct DeviceTaintEviction: Reconciler {
    let component: String = "device-taint-eviction-controller"

    var indexes: [ResourceKind: [ObjectIndex]] {
        [
            .resourceSlice: [DeviceIndexes.slicesByPool],
            .resourceClaim: [DeviceIndexes.claimsByPool],
        ]
    }

    var observedKinds: [ResourceKind]? { [.resourceClaim, .resourceSlice] }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .resourceClaim { return dirty.mark(change.reference) }
        guard change.kind == .resourceSlice else { return }
        let pool: String = DeviceIndexes.pool(of: change.latest)
        for claim in view.all(.resourceClaim, index: DeviceIndexes.claimsByPool, key: pool) {
            dirty.mark(claim)
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        let (view, now): (ClusterView, WallTime) = (context.view, context.now)
        guard let claim: Object = view[key],
            let due = DeviceClaims.allocation(of: claim).devices.results
                .flatMap({ times($0, view, now) }).min()
        else { return plan }
        guard due <= now else {
            plan.requeue(at: due, now: now)
            return plan
        }
        for consumer in DeviceClaims.consumers(of: claim) {
            guard let pod = view.object(.pod, claim.namespace, consumer.name),
                pod.hasUID(consumer.uid), !pod.isBeingDeleted, !pod.podNode.isEmpty
            else { continue }
            let message: String = "A device of the claim \(claim.name) has a NoExecute taint"
            plan.record(EventRecord(.normal, "DeviceTaintManagerEviction", message, about: pod))
            var doomed: Object = pod
            var conditions: [JSON] = CoreV1.Pod(pod).status.conditions
                .filter { $0.type != "DisruptionTarget" }.map(\.json)
            conditions.append([
                "type": "DisruptionTarget", "status": "True", "message": .string(message),
                "reason": "DeletionByDeviceTaintManager",
                "lastTransitionTime": .string(now.rfc3339),
            ])
            doomed.status["conditions"] = .array(conditions)
            plan.delete(doomed, now: now)
        }
        return plan
    }

    /// When each taint of an allocated device ends its use.
    private func times(
        _ result: ResourceV1.DeviceRequestAllocationResult, _ view: ClusterView, _ now: WallTime
    ) -> [WallTime] {
        let slices: [Object] = view.all(
            .resourceSlice, index: DeviceIndexes.slicesByPool,
            key: DeviceClaims.pool(of: result.json))
        let device = DeviceIndexes.current(slices)
            .flatMap { ResourceV1.ResourceSlice($0).spec.devices }
            .first { $0.name == result.device.ifPresent }
        var times: [WallTime] = []
        for taint in device?.taints ?? [] where taint.effect == "NoExecute" {
            let limits: [Int64?] = result.tolerations
                .filter { Toleration.tolerates($0.json, taint.json) }.map(\.tolerationSeconds)
            guard !limits.contains(nil) else { continue }
            let added: WallTime? = taint.timeAdded
            let seconds: Int64? = limits.compactMap { $0 }.min()
            times.append(
                seconds.map { (added ?? now).adding(seconds: min(max($0, 0), 1 << 32)) } ?? now)
        }
        return times
    }
}
