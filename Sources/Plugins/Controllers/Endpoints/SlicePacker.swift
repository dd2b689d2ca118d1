import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// Distributes endpoints over the EndpointSlices of one owner, rewriting as few as possible.
///
/// All changes are in one plan, so no watcher sees an endpoint twice or not at all.
struct SlicePacker {
    /// What the endpoints of one slice have in common.
    private struct Group: Hashable {
        let addressType: String
        let ports: [JSON]
    }

    private struct Draft {
        let old: Object?
        let group: Group
        var endpoints: [DiscoveryV1.Endpoint]
        var isChanged: Bool
    }

    private let owner: Object
    private let manager: String
    private let capacity: Int
    var labels: [String: String]
    /// Nil leaves the slices' annotations alone.
    var annotations: [String: String]?
    private var groups: [Group] = []
    private var wanted: [Group: [String: DiscoveryV1.Endpoint]] = [:]

    init(owner: Object, manager: String, capacity: Int) {
        self.owner = owner
        self.manager = manager
        self.capacity = capacity
        labels = owner.labels
        labels[ServiceLabels.serviceName] = owner.name
        labels[ServiceLabels.managedBy] = manager
    }

    static func slices(
        of service: ObjectReference, manager: String, in view: borrowing ClusterView
    ) -> [Object] {
        view.endpointSlices(of: service).filter {
            $0.label(ServiceLabels.managedBy) == manager && !$0.isBeingDeleted
        }
    }

    /// Without an endpoint this asks for an empty slice.
    mutating func add(
        _ endpoint: DiscoveryV1.Endpoint?, ports: [CoreV1.EndpointPort], isIPv6: Bool
    ) {
        let converted: [JSON] = ports.map { port in
            var result = DiscoveryV1.EndpointPort(port.json)
            result.name = port.name
            return result.json
        }
        let group = Group(addressType: isIPv6 ? "IPv6" : "IPv4", ports: converted)
        if wanted[group] == nil {
            groups.append(group)
            wanted[group] = [:]
        }
        if let endpoint { wanted[group]?[Self.identity(endpoint)] = endpoint }
    }

    func write(to plan: inout Plan, _ context: inout ReconcileContext) {
        var unplaced: [Group: [String: DiscoveryV1.Endpoint]] = wanted
        var drafts: [Group: [Draft]] = [:]
        var spare: [Object] = []
        for object in Self.slices(of: ObjectReference(owner), manager: manager, in: context.view) {
            guard object.controllerOwner?.uid == owner.uid else {
                plan.delete(object, now: context.now)
                continue
            }
            let slice = DiscoveryV1.EndpointSlice(object)
            let group = Group(addressType: slice.addressType, ports: slice.ports.map(\.json))
            let kept: [DiscoveryV1.Endpoint] = slice.endpoints.compactMap {
                unplaced[group]?.removeValue(forKey: Self.identity($0))
            }
            guard !kept.isEmpty else {
                spare.append(object)
                continue
            }
            let isChanged: Bool = kept.map(\.json) != slice.endpoints.map(\.json)
            drafts[group, default: []].append(
                Draft(old: object, group: group, endpoints: kept, isChanged: isChanged))
        }
        for group in groups {
            var rest: ArraySlice<DiscoveryV1.Endpoint> =
                unplaced[group, default: [:]].sorted { $0.key < $1.key }.map { $0.value }[...]
            let present: [Draft] = drafts[group, default: []]
            var filled: [Draft] = present.filter(\.isChanged) + present.filter { !$0.isChanged }
            for index in filled.indices {
                let room: Int = max(0, capacity - filled[index].endpoints.count)
                guard filled[index].isChanged || rest.count <= room else { continue }
                filled[index].endpoints += rest.prefix(room)
                rest = rest.dropFirst(room)
            }
            while !rest.isEmpty || filled.isEmpty {
                let reusable: Int? = spare.firstIndex {
                    DiscoveryV1.EndpointSlice($0).addressType == group.addressType
                }
                filled.append(
                    Draft(
                        old: reusable.map { spare.remove(at: $0) }, group: group,
                        endpoints: Array(rest.prefix(capacity)), isChanged: true))
                rest = rest.dropFirst(capacity)
            }
            for draft in filled { write(draft, to: &plan, &context) }
        }
        for object in spare { plan.delete(object, now: context.now) }
    }

    private func write(_ draft: Draft, to plan: inout Plan, _ context: inout ReconcileContext) {
        var slice = DiscoveryV1.EndpointSlice(
            draft.old?.json ?? ResourceKind.endpointSlice.emptyObject)
        slice.metadata.labels = labels
        if let annotations { slice.metadata.annotations = annotations }
        slice.addressType = draft.group.addressType
        // An empty list may be stored as null. Replacing that would look like a change.
        if slice.endpoints.map(\.json) != draft.endpoints.map(\.json) {
            slice.endpoints = draft.endpoints
        }
        if slice.ports.map(\.json) != draft.group.ports {
            slice.ports = draft.group.ports.map { DiscoveryV1.EndpointPort($0) }
        }
        if let old = draft.old { return plan.update(old, to: slice.json) }
        slice.metadata.generateName = owner.name + "-"
        slice.metadata.ownerReferences = [
            MetaV1.OwnerReference(OwnerReference(controller: owner).json)
        ]
        plan.create(.endpointSlice, slice.json, beside: owner, &context)
    }

    /// Host-network pods share an address, so the pod is part of it.
    private static func identity(_ endpoint: DiscoveryV1.Endpoint) -> String {
        endpoint.targetRef.name + "/" + endpoint.addresses.joined(separator: ",")
    }
}
