import Basics
import ClusterView
import KernelState
import Kinds
import Views

/// The endpoints of one Service port, and which of them each traffic policy selects.
struct PortEndpoints {
    private struct Entry {
        let backend: AddressPort
        let endpoint: DiscoveryV1.Endpoint
    }

    private var ready: [Entry] = []
    /// Terminating but still serving; used only when nothing is ready.
    private var draining: [Entry] = []

    /// The slices that have a port, by its protocol and name, each with its number there.
    typealias Index = [String: [(number: UInt16, slice: DiscoveryV1.EndpointSlice)]]

    static func index(_ slices: [DiscoveryV1.EndpointSlice], _ family: IPFamily) -> Index {
        var index: Index = [:]
        for slice in slices
        where slice.addressType == family.rawValue
            && slice.metadata.labels[ServiceLabels.headless] == nil
        {
            var seen: Set<String> = []
            for port in slice.ports {
                let key: String = key(port.protocol, port.name ?? "")
                guard seen.insert(key).inserted, let number = UInt16(port: port.port) else {
                    continue
                }
                index[key, default: []].append((number, slice))
            }
        }
        return index
    }

    private static func key(_ transport: String?, _ name: String) -> String {
        "\(TransportProtocol(field: transport)?.rawValue ?? "")/\(name)"
    }

    init(only backend: AddressPort) {
        ready = [Entry(backend: backend, endpoint: DiscoveryV1.Endpoint())]
    }

    init(_ port: CoreV1.ServicePort, _ index: Index, on host: HostTopology) {
        let family: IPFamily = host.family
        let redirects: [AddressPort: AddressPort] =
            TransportProtocol(field: port.protocol) == .tcp ? host.redirects : [:]
        for (number, slice) in index[Self.key(port.protocol, port.name)] ?? [] {
            for endpoint in slice.endpoints {
                guard let address = IPAddress(routable: endpoint.addresses.first ?? "", family)
                else {
                    continue
                }
                let listed = AddressPort(address, number)
                let entry = Entry(backend: redirects[listed] ?? listed, endpoint: endpoint)
                let conditions: DiscoveryV1.EndpointConditions = endpoint.conditions
                if conditions.ready != false {
                    ready.append(entry)
                } else if conditions.serving != false, conditions.terminating == true {
                    draining.append(entry)
                }
            }
        }
    }

    /// Policy `Cluster`, narrowed by the topology hints that apply to `node`.
    func cluster(from node: HostTopology.Node? = nil) -> ServiceRoute.Action {
        if let node {
            if let action = hinted(for: node.name, { $0.forNodes.map(\.name) }) { return action }
            if let action = hinted(for: node.zone, { $0.forZones.map(\.name) }) { return action }
        }
        return forward(ready) ?? forward(draining) ?? .reject
    }

    /// Policy `Local`.
    func local(to nodes: [HostTopology.Node]) -> ServiceRoute.Action {
        if ready.isEmpty, draining.isEmpty { return .reject }
        return forward(entries(ready, on: nodes)) ?? forward(entries(draining, on: nodes)) ?? .drop
    }

    var drainingBackends: Set<AddressPort> { Set(draining.map(\.backend)) }

    func readyAddresses(on nodes: [HostTopology.Node]) -> [IPAddress] {
        entries(ready, on: nodes).map(\.backend.address)
    }

    /// Hints count only when every ready endpoint has them.
    private func hinted(
        for name: String?, _ names: (DiscoveryV1.EndpointHints) -> [String]
    ) -> ServiceRoute.Action? {
        guard let name, ready.allSatisfy({ !names($0.endpoint.hints).isEmpty }) else { return nil }
        return forward(ready.filter { names($0.endpoint.hints).contains(name) })
    }

    private func entries(_ entries: [Entry], on nodes: [HostTopology.Node]) -> [Entry] {
        entries.filter { entry in nodes.contains { $0.name == entry.endpoint.nodeName } }
    }

    private func forward(_ entries: [Entry]) -> ServiceRoute.Action? {
        entries.isEmpty ? nil : .forward(Set(entries.map(\.backend)).sorted())
    }
}

extension TransportProtocol {
    init?(field: String?) {
        let name: String = field ?? ""
        self.init(rawValue: name.isEmpty ? "tcp" : name.lowercased())
    }
}

extension UInt16 {
    init?(port: Int64?) {
        guard let port, port > 0 else { return nil }
        self.init(exactly: port)
    }
}
