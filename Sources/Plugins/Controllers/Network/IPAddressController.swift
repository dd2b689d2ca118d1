package import Basics
import Documents
import Kinds
package import ObjectCache
package import Objects
package import Reconciling
import Views

/// Keeps an IPAddress object for each cluster IP. The allocator relies on the Services themselves.
package struct IPAddressController: Reconciler {
    private static let byAddress: ObjectIndex = ObjectIndex {
        $0.object?.clusterIPs.map(\.description) ?? []
    }

    package let component: String = "ipallocator-repair-controller"

    package init() {}

    package var indexes: [ResourceKind: [ObjectIndex]] { [.service: [Self.byAddress]] }

    package var observedKinds: [ResourceKind]? { [.service, .ipAddress] }

    package func attribution(for kind: ResourceKind) -> Attribution { .apiServer }

    package func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .ipAddress { return dirty.mark(change.reference) }
        let (old, new) = (change.old?.clusterIPs ?? [], change.new?.clusterIPs ?? [])
        for address in Set(old).symmetricDifference(new).sorted() {
            dirty.mark(ObjectReference(.ipAddress, namespace: "", name: address.description))
        }
    }

    package func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        let label: (key: String, value: String) = ResourceKind.clusterIPLabel
        let service: Object? = context.view.all(.service, index: Self.byAddress, key: key.name)
            .first
        if let old = context.view[key] {
            let parent = NetworkingV1.IPAddress(old).spec.parentRef
            let isRight: Bool =
                parent.resource == "services" && parent.namespace == service?.namespace
                && parent.name == service?.name
            // The parent is immutable, so a reused address gets a new object.
            if !isRight, old.label(label.key) == label.value { plan.delete(old, now: context.now) }
            return plan
        }
        guard let service, let address = IPAddress(key.name) else { return plan }
        var parent = NetworkingV1.ParentReference()
        parent.resource = "services"
        parent.namespace = service.namespace
        parent.name = service.name
        var labels: JSON = ["ipaddress.kubernetes.io/ip-family": .string(address.family.rawValue)]
        labels[label.key] = .string(label.value)
        var json: JSON = ResourceKind.ipAddress.emptyObject
        json["metadata"] = ["name": .string(key.name), "labels": labels]
        json["spec"] = ["parentRef": parent.json]
        do throws(APIError) {
            plan.create(try context.make(.ipAddress, json, namespace: ""))
            plan.require(service)
        } catch {
            plan.fail(error.message)
        }
        return plan
    }
}
