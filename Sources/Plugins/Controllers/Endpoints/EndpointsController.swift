public import Basics
import Documents
import Kinds
public import ObjectCache
public import Objects
public import Reconciling
import Views

/// Keeps the Endpoints object and the EndpointSlices of each Service that has a selector.
public struct EndpointsController: Reconciler {
    public let component: String = "endpoint-controller"

    private static let sliceManager: String = "endpointslice-controller.k8s.io"
    private static let managedByLabel: String = "endpoints.kubernetes.io/managed-by"
    private static let addressesMax: Int = 1000

    /// Services whose deletion was seen; their Endpoints go too, even if a user wrote them.
    private var deleted: [ObjectReference: String] = [:]
    private var shares: ZoneShares = ZoneShares()
    /// The Services that ask for hints by annotation, each with what was last reported of them.
    private var hinted: [ObjectReference: String] = [:]

    public init() {}

    public var indexes: [ResourceKind: [ObjectIndex]] {
        [.service: [.selector], .pod: [.label], .endpointSlice: [.label]]
    }

    public var observedKinds: [ResourceKind]? {
        [.service, .endpoints, .endpointSlice, .pod, .node]
    }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        for key in change.services { dirty.mark(key) }
        if change.kind == .service {
            let isHinted: Bool = change.new.map(ZoneShares.isWanted) == true
            hinted[change.reference] = isHinted ? hinted[change.reference] ?? "" : nil
        } else if change.kind == .node, shares.update(change.latest.name, change.new) {
            for key in hinted.keys.sorted() { dirty.mark(key) }
        }
        if change.kind == .service, change.isDeletion {
            let key: ObjectReference = change.reference
            deleted[key] = view.object(.endpoints, key.namespace, key.name)?.uid
        } else if change.kind == .pod {
            if let pod = change.old { markServices(of: pod, view, &dirty) }
            if let pod = change.new { markServices(of: pod, view, &dirty) }
        } else if change.kind == .node,
            change.old?.label(ServiceLabels.zone) != change.new?.label(ServiceLabels.zone)
        {
            for pod in view.pods(onNode: change.latest.name) { markServices(of: pod, view, &dirty) }
        }
    }

    private func markServices(
        of pod: Object, _ view: borrowing ClusterView, _ dirty: inout DirtyKeys
    ) {
        let status: CoreV1.PodStatus = CoreV1.Pod(pod).status
        guard !status.podIP.isEmpty || !status.podIPs.isEmpty else { return }
        for service in view.all(.service, selecting: pod) { dirty.mark(service) }
    }

    public mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        var plan = Plan()
        let old: Object? = context.view.object(.endpoints, key.namespace, key.name)
        guard let object = context.view[key] else {
            if let old, old.uid == deleted[key] || old.label(Self.managedByLabel) == component {
                plan.delete(old, now: context.now)
                plan.requireAbsent(key)
            } else {
                deleted[key] = nil
            }
            return plan
        }
        deleted[key] = nil
        let service = CoreV1.Service(object)
        guard service.spec.type != "ExternalName", !service.spec.selector.isEmpty else {
            for slice in SlicePacker.slices(of: key, manager: Self.sliceManager, in: context.view) {
                plan.delete(slice, now: context.now)
            }
            return plan
        }
        let selector = (try? LabelSelector(object: object.workloadSelector)) ?? .nothing
        let pods: [Object] = context.view.pods(in: key.namespace, matching: selector)
        var packer = SlicePacker(
            owner: object, manager: Self.sliceManager, capacity: 100)
        packer.labels[ServiceLabels.headless] = service.spec.clusterIP == "None" ? "" : nil
        let families: [String] = service.spec.ipFamilies
        for (index, family) in (families.isEmpty ? ["IPv4"] : families).enumerated() {
            let isIPv6: Bool = family == "IPv6"
            var members: [ServiceMember] = pods.compactMap {
                ServiceMember($0, service: service, isIPv6: isIPv6, view: context.view)
            }
            if hinted[key] != nil {
                let problem: String? = shares.assign(&members)
                if index == 0 { report(problem, of: object, to: &plan) }
            }
            for member in members {
                packer.add(member.endpoint, ports: member.ports, isIPv6: isIPv6)
            }
            if members.isEmpty { packer.add(nil, ports: [], isIPv6: isIPv6) }
            guard index == 0 else { continue }
            let json: JSON = endpoints(of: service, members, old: old)
            if let old {
                plan.update(old, to: json)
            } else {
                plan.create(.endpoints, json, beside: object, &context)
            }
        }
        packer.write(to: &plan, &context)
        return plan
    }

    /// Records an event when hints start, or stop for a new reason.
    private mutating func report(_ problem: String?, of service: Object, to plan: inout Plan) {
        let message: String =
            problem.map { "No topology hints: " + $0 } ?? "Endpoints have topology hints"
        guard hinted.updateValue(message, forKey: ObjectReference(service)) != message else {
            return
        }
        let reason: String = "TopologyAwareHints" + (problem == nil ? "Enabled" : "Disabled")
        plan.record(
            EventRecord(problem == nil ? .normal : .warning, reason, message, about: service))
    }

    private func endpoints(
        of service: CoreV1.Service, _ members: [ServiceMember], old: Object?
    ) -> JSON {
        let hasPorts: Bool = !service.spec.ports.isEmpty
        let sorted: [ServiceMember] = members.filter { !hasPorts || !$0.ports.isEmpty }
            .sorted { $0.address < $1.address }
        var listed: [ServiceMember] = sorted.filter { $0.endpoint.conditions.ready == true }
        listed += sorted.filter {
            $0.endpoint.conditions.ready != true && $0.endpoint.conditions.terminating != true
        }
        var result = CoreV1.Endpoints(
            old?.json ?? ResourceKind.endpoints.emptyObject)
        var labels: [String: String] = service.metadata.labels
        labels[Self.managedByLabel] = component
        labels[ServiceLabels.headless] = service.spec.clusterIP == "None" ? "" : nil
        result.metadata.name = service.metadata.name
        result.metadata.labels = labels
        result.metadata.annotations["endpoints.kubernetes.io/over-capacity"] =
            listed.count > Self.addressesMax ? "truncated" : nil
        let groups: [[JSON]: [ServiceMember]] = Dictionary(
            grouping: listed.prefix(Self.addressesMax), by: { $0.ports.map(\.json) })
        result.subsets = groups.values
            .sorted { $0[0].endpoint.targetRef.name < $1[0].endpoint.targetRef.name }
            .map(Self.subset)
        return result.json
    }

    private static func subset(_ members: [ServiceMember]) -> CoreV1.EndpointSubset {
        func addresses(ready: Bool) -> [CoreV1.EndpointAddress] {
            members.filter { $0.endpoint.conditions.ready == ready }.map { member in
                var address = CoreV1.EndpointAddress()
                address.ip = member.address.description
                address.hostname = member.endpoint.hostname ?? ""
                address.nodeName = member.endpoint.nodeName
                address.targetRef = member.endpoint.targetRef
                return address
            }
        }
        var subset = CoreV1.EndpointSubset()
        subset.addresses = addresses(ready: true)
        subset.notReadyAddresses = addresses(ready: false)
        subset.ports = members[0].ports
        return subset
    }
}
