public import Basics
import Documents
import Kinds
import ObjectCache
public import Objects
import Pipeline
public import Reconciling
import Views

/// Recounts `status.used` of ResourceQuotas. Admission adds usage; this releases it.
///
/// Every charge writes the quota, so the guard on the quota's revision keeps a recount from
/// overwriting a charge that the view does not show yet.
public struct ResourceQuotaController: Reconciler {
    public let component = "resourcequota-controller"

    public init() {}

    public func observes(_ kind: ResourceKind) -> Bool {
        kind == .customResourceDefinition || kind == .deviceClass
            || (kind.isNamespaced && kind != .event)
    }

    public func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .resourceQuota { dirty.mark(change.reference) }
        if change.kind == .customResourceDefinition {
            let name: String = "count/" + change.reference.name
            for quota in view.all(.resourceQuota)
            where CoreV1.ResourceQuota(quota).spec.hard[name] != nil {
                dirty.mark(quota)
            }
        }
        if change.kind == .deviceClass {
            for quota in view.all(.resourceQuota) where Quota(quota).limitsExtendedResources {
                dirty.mark(quota)
            }
        }
        guard change.kind.isNamespaced, change.kind != .event, view.count(.resourceQuota) > 0 else {
            return
        }
        for object in view.all(.resourceQuota, in: change.reference.namespace) {
            let quota = Quota(object)
            if Quota.releaseTime(of: change.old) != Quota.releaseTime(of: change.new)
                || quota.usage(of: change.old) != quota.usage(of: change.new)
                || (change.kind == .resourceClaim && quota.limitsExtendedResources)
            {
                dirty.mark(object)
            }
        }
    }

    public func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let object = context.view[key] else { return plan }
        var quota = Quota(object)
        if quota.limitsExtendedResources, case let view = context.view, view.holds(.resourceClaim) {
            quota.devices = DeviceCharges(
                classes: view.all(.deviceClass), claims: view.all(.resourceClaim, in: key.namespace)
            ) { view.object(.pod, key.namespace, $0) }
        }
        for kind in quota.kinds where context.view.holds(kind) {
            let objects = context.view.entries(kind, index: .namespace, key: key.namespace)
                .sorted { $0.name < $1.name }
            if let next: WallTime = quota.recount(kind, Self.decoding(objects), now: context.now) {
                plan.requeue(at: next, now: context.now)
            }
        }
        plan.update(object, to: quota.json)
        return plan
    }

    /// One at a time, because a namespace's decoded pods may not fit in memory together.
    private static func decoding(_ entries: [CachedObject]) -> some Sequence<Object> {
        entries.lazy.compactMap { $0.object }
    }
}
