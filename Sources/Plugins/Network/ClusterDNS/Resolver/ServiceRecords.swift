import Basics
public import PluginParameters
public import Views

/// The records of one Service, as version 1.1.0 of the Kubernetes DNS specification defines them.
public struct ServiceRecords {
    public private(set) var records: [DNSRecord] = []
    private var seen: Set<DNSRecord> = []
    private let name: String

    public init(
        _ service: CoreV1.Service, slices: [DiscoveryV1.EndpointSlice],
        domain: String = NetworkConstants.clusterDomain
    ) {
        name = "\(service.metadata.name).\(service.metadata.namespace).svc.\(domain)"
        let spec: CoreV1.ServiceSpec = service.spec
        guard spec.type != "ExternalName" else {
            add(DNSName(name), .cname, DNSName(spec.externalName)?.wire)
            return
        }
        let isHeadless: Bool = spec.clusterIP == "None"
        for address in ([spec.clusterIP] + spec.clusterIPs).compactMap({ IPAddress($0) }) {
            addAddress(name, address)
            add(DNSName(reverseOf: address), .ptr, DNSName(name)?.wire)
            for port in spec.ports { addPort(port.name, port.protocol, port.port, target: name) }
        }
        for slice in slices {
            for endpoint in slice.endpoints where endpoint.conditions.ready != false {
                addEndpoint(endpoint, ports: slice.ports, isHeadless: isHeadless)
            }
        }
    }

    /// An upper estimate of the memory that the records take in a zone, without making them.
    static func bytes(_ service: CoreV1.Service, slices: [DiscoveryV1.EndpointSlice]) -> Int {
        let isHeadless: Bool = service.spec.clusterIP == "None"
        var count: Int = 4 + 2 * service.spec.ports.count
        for slice in slices {
            let addresses: Int = slice.endpoints.reduce(0) { $0 + $1.addresses.count }
            count += addresses * (isHeadless ? 4 + 2 * slice.ports.count : 2)
        }
        let names: String = service.metadata.name + service.metadata.namespace
        return count * (640 + 2 * names.utf8.count)
    }

    private mutating func addEndpoint(
        _ endpoint: DiscoveryV1.Endpoint, ports: [DiscoveryV1.EndpointPort], isHeadless: Bool
    ) {
        for address in endpoint.addresses.compactMap({ IPAddress($0) }) {
            let host: String = "\(endpoint.hostname ?? address.dashed).\(name)"
            addAddress(host, address)
            if isHeadless || endpoint.hostname != nil || endpoint.targetRef.kind == "Pod" {
                add(DNSName(reverseOf: address), .ptr, DNSName(host)?.wire)
            }
            guard isHeadless else { continue }
            addAddress(name, address)
            for port in ports {
                addPort(port.name ?? "", port.protocol ?? "TCP", port.port ?? 0, target: host)
            }
            if ports.isEmpty { addPort("", "", 0, target: host) }
        }
    }

    private mutating func addAddress(_ name: String, _ address: IPAddress) {
        add(DNSName(name), address.isIPv6 ? .aaaa : .a, address.bytes)
    }

    /// Peer discovery tools also ask for SRV at the Service's own name, which lists all ports.
    private mutating func addPort(_ label: String, _ proto: String, _ port: Int64, target: String) {
        guard let number = UInt16(exactly: port), let target = DNSName(target) else { return }
        let priorityAndWeight: Bytes = [0, 0, 0, 100]
        let data: Bytes = priorityAndWeight + number.networkBytes + target.wire
        add(DNSName(name), .srv, data)
        if !label.isEmpty { add(DNSName("_\(label)._\(proto).\(name)"), .srv, data) }
    }

    /// Skips a record whose name or target is too long for DNS.
    private mutating func add(_ name: DNSName?, _ type: RecordType, _ data: Bytes?) {
        guard let name, let data else { return }
        let record = DNSRecord(name.lowercased, type, ttl: ClusterZone.ttl, data: data)
        if seen.insert(record).inserted { records.append(record) }
    }
}

extension IPAddress {
    /// The label of an endpoint without a hostname.
    var dashed: String { String(description.map { $0.isHexDigit ? $0 : "-" }) }
}
