package import Basics
import Documents
import Kinds
package import Objects
package import Reconciling
import Views

/// Reports ServiceCIDRs as ready, and keeps a deleted one while a Service depends on it.
package struct ServiceCIDRController: Reconciler {
    private static let finalizer: String = "networking.k8s.io/service-cidr-finalizer"

    package let component: String = "service-cidrs-controller"

    package init() {}

    package var observedKinds: [ResourceKind]? { [.serviceCIDR, .service] }

    package func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .serviceCIDR {
            dirty.mark(change.reference)
        } else if change.old == nil || change.old?.clusterIPs == change.new?.clusterIPs {
            return
        }
        for object in view.all(.serviceCIDR) where object.isBeingDeleted { dirty.mark(object) }
    }

    package func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let object = context.view[key] else { return plan }
        let user: Object? = object.isBeingDeleted ? dependent(of: object, context.view) : nil
        var metadata = MetaV1.ObjectMeta(object.metadata)
        // The cluster's own range comes from its settings, and the API server restores that object.
        if object.name != "kubernetes" {
            metadata.protect(with: Self.finalizer, isInUse: user != nil)
        }
        var new: Object = object
        new.metadata = metadata.json
        if new.finalizers == object.finalizers {
            var ready = Condition(
                type: "Ready", status: "True", reason: "", message: "Services can use the range")
            if object.isBeingDeleted {
                (ready.status, ready.reason) = ("False", "Terminating")
                ready.message =
                    user.map {
                        "The Service \($0.namespace)/\($0.name) has an address in the range"
                    }
                    ?? "The range is being deleted"
            }
            new.status.setCondition(ready, now: context.now)
        }
        plan.update(object, to: new.json)
        return plan
    }

    /// A Service with an address that no other ServiceCIDR covers.
    private func dependent(of object: Object, _ view: ClusterView) -> Object? {
        let own: [IPNetwork] = object.serviceRanges
        let others: [IPNetwork] = view.all(.serviceCIDR).filter { !$0.isBeingDeleted }
            .flatMap(\.serviceRanges)
        return view.all(.service).first { service in
            service.clusterIPs.contains { address in
                own.contains { $0.contains(address) } && !others.contains { $0.contains(address) }
            }
        }
    }
}
