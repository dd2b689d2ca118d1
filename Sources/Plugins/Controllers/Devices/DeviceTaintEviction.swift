import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import PodRules
import Reconciling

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
            let due = DeviceClaims.results(of: claim).flatMap({ times($0, view, now) }).min()
        else { return plan }
        guard due <= now else {
            plan.requeue(at: due, now: now)
            return plan
        }
        for consumer in DeviceClaims.consumers(of: claim) {
            guard let pod = view.object(.pod, claim.namespace, consumer["name"]?.stringValue ?? ""),
                consumer["uid"] == .string(pod.uid), !pod.isBeingDeleted, !pod.podNode.isEmpty
            else { continue }
            let message: String = "A device of the claim \(claim.name) has a NoExecute taint"
            plan.record(EventRecord(.normal, "DeviceTaintManagerEviction", message, about: pod))
            var doomed: Object = pod
            var conditions: [JSON] = pod.status["conditions"]?.elements ?? []
            conditions.removeAll { $0["type"] == "DisruptionTarget" }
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
    private func times(_ result: JSON, _ view: ClusterView, _ now: WallTime) -> [WallTime] {
        let slices: [Object] = view.all(
            .resourceSlice, index: DeviceIndexes.slicesByPool, key: DeviceClaims.pool(of: result))
        let device: JSON? = DeviceIndexes.current(slices)
            .flatMap { $0.spec["devices"]?.elements ?? [] }.first { $0["name"] == result["device"] }
        var times: [WallTime] = []
        for taint in device?["taints"]?.elements ?? [] where taint["effect"] == "NoExecute" {
            let limits: [Int64?] = (result["tolerations"]?.elements ?? [])
                .filter { Toleration.tolerates($0, taint) }.map {
                    $0["tolerationSeconds"]?.intValue
                }
            guard !limits.contains(nil) else { continue }
            let added: WallTime? = taint["timeAdded"]?.stringValue.flatMap(WallTime.init(rfc3339:))
            let seconds: Int64? = limits.compactMap { $0 }.min()
            times.append(
                seconds.map { (added ?? now).adding(seconds: min(max($0, 0), 1 << 32)) } ?? now)
        }
        return times
    }
}
