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
        let records: [ServiceAddress]
        let isServable: Bool
        /// Those of a Gateway's own listeners.
        var ports: [HostPort] = []
    }

    private let node: String
    private let servesServices: Bool
    private let servesGateways: Bool
    private let ingressPorts: [Int]
    /// By Node.
    private var hardware: [String: [String]] = [:]
    private var isEligible: Bool = false
    private var entries: [ObjectReference: Entry] = [:]
    /// The ports that the ingress has open at Gateways' addresses.
    package var listeners: Set<HostPort> = []

    /// `ingressPorts` are those at which the host serves Ingresses.
    package init(node: String, servesServices: Bool, servesGateways: Bool, ingressPorts: [Int] = [])
    {
        self.ingressPorts = ingressPorts
        self.node = node
        self.servesServices = servesServices
        self.servesGateways = servesGateways
    }

    package var addresses: Set<IPAddress> {
        guard isEligible else { return [] }
        return Set(entries.values.filter(\.isServable).flatMap(\.records).compactMap(\.address))
    }

    /// What the host knows about each address.
    package var offers: [IPAddress: AnnouncerCore.Offer] {
        let peers = Set(hardware.values.joined())
        var offers: [IPAddress: AnnouncerCore.Offer] = [:]
        for entry in entries.values {
            for record in entry.records {
                guard let address = record.address else { continue }
                let isComplete = entry.ports.allSatisfy {
                    listeners.contains(HostPort($0.number, isUDP: $0.isUDP, at: address))
                }
                // A host that answers for a new address has it for a purpose of its own.
                offers[address] = AnnouncerCore.Offer(
                    isComplete: isComplete, isLastHolder: record.holder == node,
                    peers: record.wasAnnounced ? peers : [])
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
                isEligible = change.new.map(Eligibility.takesTraffic) == true
                isChanged = true
            }
            // The host of a deleted Node may still be serving, so its addresses are kept.
            if change.kind == .node, let new = change.new.flatMap(HardwareAddresses.of),
                hardware.updateValue(new, forKey: change.latest.name) != new
            {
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

    private func entry(of service: Object, _ view: ClusterView) -> Entry? {
        let records = ServiceAddress.all(of: service).filter {
            $0.state != .local && $0.address != nil
        }
        if records.isEmpty { return nil }
        let ports: [HostPort] = CoreV1.Service(service).spec.ports.map {
            HostPort(UInt16(clamping: $0.port), isUDP: $0.protocol == "UDP")
        }
        if ServiceAddress.isForGateway(service) {
            return Entry(records: records, isServable: servesGateways, ports: ports)
        }
        if IngressIdentity.isService(service) {
            let hasPorts = ports.allSatisfy { ingressPorts.contains(Int($0.number)) }
            return Entry(records: records, isServable: hasPorts)
        }
        let isNear =
            !Eligibility.needsEndpoint(service)
            || Eligibility.hasEndpoint(
                on: node, in: view.endpointSlices(of: ObjectReference(service)))
        return Entry(records: records, isServable: servesServices && isNear)
    }
}
