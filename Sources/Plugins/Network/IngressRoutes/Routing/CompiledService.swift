import Basics
import Documents
import NetworkBudget
import ObjectCache
import Objects
import PluginParameters
import Views

import struct Streams.DialRule

/// The ports and endpoints of one Service. It is made once for each version of its objects.
struct CompiledService: Sendable {
    struct Port {
        let name: String
        let appProtocol: String
        /// At the server that an ExternalName Service names.
        var externalNumber: UInt16?
    }

    /// The addresses of one EndpointSlice.
    private struct Addresses {
        var ready: [IPAddress] = []
        var terminating: [IPAddress] = []
        var count: Int { ready.count + terminating.count }
    }

    /// The Service, and then its slices.
    let sources: [CachedObject]
    let isExternalName: Bool
    let externalName: String
    let isHeadless: Bool
    /// Why no Ingress may use it.
    private(set) var restriction: String?
    /// An annotation for an ingress controller, none of which is honoured on a Service.
    private(set) var ignoredAnnotation: String?
    /// An endpoint that was left out because of the `DialRule`.
    private(set) var refusedAddress: IPAddress?
    /// The TCP ports, by name and by number.
    private(set) var ports: [String: Port] = [:]
    private(set) var udpPorts: [Int: Port] = [:]
    private let owner: RouteOwner?
    private var slices: [String: [(port: UInt16, addresses: Addresses)]] = [:]

    init(_ sources: [CachedObject], rule: DialRule) {
        owner = sources.first?.transientObject.map { RouteOwner($0, usesNginxAnnotations: false) }
        self.sources = sources
        let service = CoreV1.Service(sources.first?.transientObject?.json ?? [:])
        let spec: CoreV1.ServiceSpec = service.spec
        isExternalName = spec.type == "ExternalName"
        externalName = spec.externalName
        isHeadless = spec.clusterIP == "None"
        for (key, value) in service.metadata.annotations.sorted(by: >)
        where AnnotationCatalog.servicePrefixes.contains(where: { key.hasPrefix($0) }) {
            ignoredAnnotation = key
            if AnnotationCatalog.effect(of: key, value: value) == .tuning { continue }
            restriction = "has the annotation \(key), which has no effect; the route is closed"
        }
        for port in spec.ports.reversed() where port.protocol == "TCP" || port.protocol.isEmpty {
            let entry = Port(
                name: port.name, appProtocol: port.appProtocol ?? "",
                externalNumber: UInt16(exactly: port.targetPort?.intValue ?? port.port))
            if Int64(port.name) == nil { ports[port.name] = entry }
            ports[String(port.port)] = entry
        }
        for port in spec.ports where port.protocol == "UDP" {
            udpPorts[Int(clamping: port.port)] = Port(name: port.name, appProtocol: "")
        }
        for source in sources.dropFirst() {
            guard let object = source.transientObject else { continue }
            let slice = DiscoveryV1.EndpointSlice(object.json)
            // A dual-stack Service lists each of its pods once for each family.
            if !spec.selector.isEmpty, spec.ipFamilies.dropFirst().contains(slice.addressType) {
                continue
            }
            add(slice, rule)
        }
    }

    private mutating func add(_ slice: DiscoveryV1.EndpointSlice, _ rule: DialRule) {
        guard slice.addressType != "FQDN" else { return }
        var addresses = Addresses()
        for entry in slice.endpoints {
            guard let text = entry.addresses.first, let address = IPAddress(text) else { continue }
            let conditions: DiscoveryV1.EndpointConditions = entry.conditions
            if !rule.allows(address) {
                refusedAddress = address
            } else if conditions.ready != false {
                addresses.ready.append(address)
            } else if conditions.serving != false, conditions.terminating == true {
                addresses.terminating.append(address)
            }
        }
        guard addresses.count > 0 else { return }
        let udpNames: Set<String> = Set(udpPorts.values.map(\.name))
        for port in slice.ports
        where ports[port.name ?? ""] != nil || udpNames.contains(port.name ?? "") {
            guard let number = port.port.flatMap({ UInt16(exactly: $0) }) else { continue }
            // A relayed datagram has a host's address, so the tunnel would unpack it.
            if udpNames.contains(port.name ?? ""), number == NetworkConstants.vxlanPort { continue }
            slices[port.name ?? "", default: []].append((number, addresses))
        }
    }

    /// For itself and for this many bytes that are made of it. Nil if the Service is unreadable.
    func claim(adding bytes: Int) -> MemoryClaim? {
        owner?.claim(sources.reduce(bytes) { $0 + 4 * $1.valueBytes })
    }

    /// The work of `endpoints(of:)`.
    func endpointCount(of port: Port) -> Int {
        slices[port.name, default: []].reduce(0) { $0 + $1.addresses.count }
    }

    /// The ready endpoints or, if there are none, the terminating ones that still serve.
    func endpoints(of port: Port) -> [Endpoint] {
        var ready: Set<Endpoint> = []
        var terminating: Set<Endpoint> = []
        for (number, addresses) in slices[port.name, default: []] {
            ready.formUnion(addresses.ready.map { Endpoint(address: $0, port: number) })
            terminating.formUnion(addresses.terminating.map { Endpoint(address: $0, port: number) })
        }
        return (ready.isEmpty ? terminating : ready).sorted {
            $0.address == $1.address ? $0.port < $1.port : $0.address < $1.address
        }
    }
}
