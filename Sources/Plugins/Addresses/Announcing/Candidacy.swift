import AddressRecords
package import Basics
import Documents
package import HostState
import Kinds
import Objects
package import Reconciling
import Views

/// Decides which of the pool's addresses one host can serve. Pure.
package struct Candidacy: Sendable {
    private struct Entry: Sendable {
        let addresses: [IPAddress]
        let isServable: Bool
        /// Those of a Gateway's own listeners.
        var ports: [HostPort] = []
    }

    private let node: String
    private let servesServices: Bool
    private let servesGateways: Bool
    private var isEligible: Bool = false
    private var entries: [ObjectReference: Entry] = [:]
    /// The ports that the ingress has open at Gateways' addresses.
    package var listeners: Set<HostPort> = []

    package init(node: String, servesServices: Bool, servesGateways: Bool) {
        self.node = node
        self.servesServices = servesServices
        self.servesGateways = servesGateways
    }

    package var addresses: Set<IPAddress> {
        isEligible ? Set(entries.values.filter(\.isServable).flatMap(\.addresses)) : []
    }

    /// What the host has open at each Gateway's address.
    package var offers: [IPAddress: AnnouncerCore.Offer] {
        var offers: [IPAddress: AnnouncerCore.Offer] = [:]
        for case let address? in listeners.map(\.address) {
            offers[address, default: AnnouncerCore.Offer()].openPorts += 1
        }
        for entry in entries.values {
            for address in entry.addresses
            where !entry.ports.allSatisfy({
                listeners.contains(HostPort($0.number, isUDP: $0.isUDP, at: address))
            }) {
                offers[address, default: AnnouncerCore.Offer()].isComplete = false
            }
        }
        return offers
    }

    /// Takes the changes of a view of Services, EndpointSlices and Nodes. Returns whether
    /// `addresses` or `offers` may differ.
    package mutating func observe(_ view: ClusterView, _ changes: [Change]) -> Bool {
        var isChanged: Bool = false
        var services: Set<ObjectReference> = []
        for change in changes {
            if change.kind == .node, change.latest.name == node {
                isEligible = change.new.map(Self.takesTraffic) == true
                isChanged = true
            }
            services.formUnion(
                change.services.filter { change.kind == .service || entries[$0] != nil })
        }
        for reference in services {
            let new: Entry? = view[reference].flatMap { entry(of: $0, view) }
            isChanged = isChanged || new != nil || entries[reference] != nil
            entries[reference] = new
        }
        return isChanged
    }

    static func isReady(_ node: Object) -> Bool {
        (node.status["conditions"]?.elements ?? []).contains {
            $0["type"] == "Ready" && $0["status"] == "True"
        }
    }

    static func takesTraffic(_ node: Object) -> Bool {
        isReady(node) && !node.isBeingDeleted
            && node.label("node.kubernetes.io/exclude-from-external-load-balancers") == nil
    }

    private func entry(of service: Object, _ view: ClusterView) -> Entry? {
        let addresses: [IPAddress] = ServiceAddress.all(of: service).filter { $0.state != .local }
            .compactMap(\.address)
        if addresses.isEmpty { return nil }
        if ServiceAddress.isForGateway(service) {
            let ports: [HostPort] = CoreV1.Service(service).spec.ports.map {
                HostPort(UInt16(clamping: $0.port), isUDP: $0.protocol == "UDP")
            }
            return Entry(addresses: addresses, isServable: servesGateways, ports: ports)
        }
        guard servesServices, service.spec["externalTrafficPolicy"] == "Local" else {
            return Entry(addresses: addresses, isServable: servesServices)
        }
        // Like the Service proxy, it uses terminating endpoints only where none is ready.
        let all: [DiscoveryV1.Endpoint] = view.endpointSlices(of: ObjectReference(service))
            .flatMap { DiscoveryV1.EndpointSlice($0).endpoints }
        let ready: [DiscoveryV1.Endpoint] = all.filter { $0.conditions.ready != false }
        let usable: [DiscoveryV1.Endpoint] =
            ready.isEmpty ? all.filter { $0.conditions.serving == true } : ready
        return Entry(addresses: addresses, isServable: usable.contains { $0.nodeName == node })
    }
}
