import Basics
package import ClusterView
import Kinds
import ObjectCache
import Objects
import Views

/// The endpoints that have left their Services in one batch of changes. One that is still listed
/// has not left, whatever its conditions are. Pure.
package struct RemovedEndpoints: Sendable {
    /// Each address with each port.
    private struct Slice: Sendable {
        var addresses: Set<IPAddress>
        let ports: Set<Int64>

        init(_ object: Object) {
            let slice = DiscoveryV1.EndpointSlice(object.json)
            addresses = Set(slice.endpoints.compactMap { IPAddress($0.addresses.first ?? "") })
            ports = Set(slice.ports.compactMap(\.port))
        }

        func contains(_ endpoint: Endpoint) -> Bool {
            addresses.contains(endpoint.address) && ports.contains(Int64(endpoint.port))
        }
    }

    /// For each Service that may have lost some.
    private var services: [(before: [Slice], after: [Slice])] = []

    /// The view has the changes already.
    package init(_ view: ClusterView, _ changes: [Change]) {
        var lost: [ObjectReference: [Slice]] = [:]
        for change in changes where change.kind == .endpointSlice {
            guard let old = change.old, let name = old.label(ServiceLabels.serviceName) else {
                continue
            }
            var slice = Slice(old)
            if let new = change.new, new.label(ServiceLabels.serviceName) == name,
                case let next = Slice(new), next.ports.isSuperset(of: slice.ports)
            {
                slice.addresses.subtract(next.addresses)
            }
            if slice.addresses.isEmpty { continue }
            let service = ObjectReference(.service, namespace: old.namespace, name: name)
            lost[service, default: []].append(slice)
        }
        for (service, before) in lost {
            let after: [Slice] = view.endpointSlices(of: service).map(Slice.init)
            services.append((before, after))
        }
    }

    package var isEmpty: Bool { services.isEmpty }

    package func contains(_ endpoint: Endpoint) -> Bool {
        services.contains { before, after in
            before.contains { $0.contains(endpoint) } && !after.contains { $0.contains(endpoint) }
        }
    }
}
