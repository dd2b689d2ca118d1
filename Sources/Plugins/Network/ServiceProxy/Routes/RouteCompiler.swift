import AddressRecords
import Basics
import KernelState
import Kinds
import Objects
public import Views

/// Turns one Service and its EndpointSlices into routes.
///
/// Every value is parsed into a typed one and skipped if that fails, so even an object that was
/// written straight into the store cannot put its text into a rule.
public struct RouteCompiler {
    /// An address of this host, and the nodes that count as local for traffic sent to it.
    private typealias Entrance = (address: IPAddress, nodes: [HostTopology.Node])

    private let service: CoreV1.Service
    private let spec: CoreV1.ServiceSpec
    private let host: HostTopology
    private var result: CompiledService = CompiledService()

    public static func compile(
        _ service: CoreV1.Service, slices: [DiscoveryV1.EndpointSlice], host: HostTopology
    ) -> CompiledService {
        var compiler = RouteCompiler(
            service: service, spec: service.spec, host: host)
        compiler.addPorts(slices)
        return compiler.result
    }

    static func clusterIP(of service: CoreV1.Service, _ family: IPFamily) -> IPAddress? {
        ([service.spec.clusterIP] + service.spec.clusterIPs.dropFirst())
            .compactMap { IPAddress(routable: $0, family) }.first
    }

    private mutating func addPorts(_ slices: [DiscoveryV1.EndpointSlice]) {
        let metadata: MetaV1.ObjectMeta = service.metadata
        guard spec.type != "ExternalName", let clusterIP = Self.clusterIP(of: service, host.family),
            NameRules.dnsLabel(metadata.namespace).isEmpty,
            NameRules.dnsLabel(metadata.name).isEmpty,
            metadata.labels["service.kubernetes.io/service-proxy-name"] == nil,
            !IngressIdentity.isService(service)
        else { return }
        var ports: [String: PortEndpoints] = [:]
        let index: PortEndpoints.Index = PortEndpoints.index(slices, host.family)
        let isAPI: Bool = metadata.namespace == "default" && metadata.name == "kubernetes"
        let isAdded: Bool =
            !host.serviceRange.contains(clusterIP)
            && host.addedServiceRanges.contains { $0.contains(clusterIP) }
        for port in spec.ports {
            guard let transport = TransportProtocol(field: port.protocol),
                let number = UInt16(port: port.port)
            else { continue }
            let name: String =
                "\(metadata.namespace)/\(metadata.name)/\(transport.rawValue)/\(number)"
            guard ports[name] == nil else { continue }
            var endpoints = PortEndpoints(port, index, on: host)
            if isAPI, number == 443, let relay = host.apiRelay {
                endpoints = PortEndpoints(only: relay)
            }
            ports[name] = endpoints
            let route = ServiceRoute(
                portName: name, name: name, origin: isAdded ? .addedClusterIP : .clusterIP,
                transport: transport,
                destinations: [AddressPort(clusterIP, number)], masquerade: .outsideCluster,
                action: endpoints.cluster(from: soleNode), affinitySeconds: affinitySeconds,
                draining: transport == .udp ? endpoints.drainingBackends : [])
            addInternal(route, endpoints)
            addExternal(route, endpoints, .loadBalancer, loadBalancerAddresses, number)
            let external: [IPAddress] = spec.externalIPs.compactMap {
                IPAddress(routable: $0, host.family)
            }.filter { !host.poolAddresses.contains($0) }
            addExternal(route, endpoints, .externalIP, external, number)
            guard let nodePort = UInt16(port: port.nodePort) else { continue }
            addExternal(route, endpoints, .nodePort, entrances.map { $0.address }, nodePort)
            if transport == .tcp {
                result.listeners[AddressPort(host.family.loopback, nodePort)] =
                    .relay(host.nodes.map { AddressPort($0.address, nodePort) })
            }
        }
        addHealthChecks(Array(ports.values))
    }

    private mutating func addInternal(_ base: ServiceRoute, _ endpoints: PortEndpoints) {
        var route: ServiceRoute = base
        let isLocal: Bool = spec.internalTrafficPolicy == "Local"
        if isLocal { route.action = endpoints.local(to: host.nodes) }
        for node in host.nodes {
            let action: ServiceRoute.Action =
                isLocal ? endpoints.local(to: [node]) : endpoints.cluster(from: node)
            guard action != route.action else { continue }
            route.sourceRules.append(ServiceRoute.SourceRule(source: node.podRange, action: action))
        }
        result.routes.append(route)
    }

    /// Adds one route for each group of addresses that forward alike.
    private mutating func addExternal(
        _ base: ServiceRoute, _ endpoints: PortEndpoints, _ origin: ServiceRoute.Origin,
        _ addresses: [IPAddress], _ port: UInt16
    ) {
        let isLocal: Bool = spec.externalTrafficPolicy == "Local"
        var routes: [ServiceRoute] = []
        var actions: [HostTopology.Node?: ServiceRoute.Action] = [:]
        for address in Set(addresses).sorted() where address != host.hostAddress {
            let node: HostTopology.Node? = host.nodes.first { $0.address == address }
            let nodes: [HostTopology.Node] = node.map { [$0] } ?? host.nodes
            let action: ServiceRoute.Action =
                actions[node]
                ?? (isLocal
                    ? endpoints.local(to: nodes) : endpoints.cluster(from: node ?? soleNode))
            actions[node] = action
            if let index = routes.firstIndex(where: { $0.action == action }) {
                routes[index].destinations.append(AddressPort(address, port))
                continue
            }
            var route: ServiceRoute = base
            route.name += "/" + "\(origin)-\(routes.count)".lowercased()
            route.origin = origin
            route.isPooled = host.poolAddresses.contains(address)
            route.destinations = [AddressPort(address, port)]
            route.allowedSources = origin == .loadBalancer ? sourceRanges : nil
            route.masquerade = isLocal ? .never : .always
            route.action = action
            if isLocal, action != base.action {
                // The external policy does not apply to the cluster's own pods and nodes.
                route.sourceRules = [
                    ServiceRoute.SourceRule(source: host.clusterRange, action: base.action)
                ]
                route.hostAction = base.action
            }
            routes.append(route)
        }
        result.routes += routes
    }

    private mutating func addHealthChecks(_ ports: [PortEndpoints]) {
        guard let port = UInt16(port: spec.healthCheckNodePort) else { return }
        for entrance in entrances {
            let ready: Set<IPAddress> = Set(ports.flatMap { $0.readyAddresses(on: entrance.nodes) })
            result.listeners[AddressPort(entrance.address, port)] = .healthCheck(
                namespace: service.metadata.namespace, name: service.metadata.name,
                localEndpoints: ready.count)
        }
    }

    /// Its topology hints also apply to the host's own packets and further addresses.
    private var soleNode: HostTopology.Node? { host.nodes.count == 1 ? host.nodes[0] : nil }

    private var entrances: [Entrance] {
        var all: [Entrance] = host.nodes.map { ($0.address, [$0]) }
        if let address = host.externalAddress { all.append((address, host.nodes)) }
        for address in host.nodePortAddresses
        where !host.poolAddresses.contains(address)
            && !all.contains(where: { $0.address == address })
        {
            all.append((address, host.nodes))
        }
        return all
    }

    private var loadBalancerAddresses: [IPAddress] {
        guard spec.type == "LoadBalancer" else { return [] }
        // No host has checked these, so one may be another machine's, or this host's own.
        let unchecked = ServiceAddress.all(of: Object(kind: .service, json: service.json))
            .filter(\.awaitsEndpoint).compactMap(\.address)
        let listed = service.status.loadBalancer.ingress.compactMap {
            $0.ipMode == "Proxy" ? nil : IPAddress(routable: $0.ip, host.family)
        }.filter { !unchecked.contains($0) }
        let isTranslated = listed.contains { $0 == host.publicAddress }
        return listed + (isTranslated ? host.nodes.map(\.address) : [])
    }

    static func sourceRangeTexts(of service: CoreV1.Service) -> [String] {
        let texts: [String] = service.spec.loadBalancerSourceRanges
        let annotation: String = "service.beta.kubernetes.io/load-balancer-source-ranges"
        guard texts.isEmpty, let list = service.metadata.annotations[annotation] else {
            return texts
        }
        return list.split(separator: ",").map(String.init)
    }

    /// The allowed ranges of this family, without those that lie inside another one.
    private var sourceRanges: [IPNetwork]? {
        let texts: [String] = Self.sourceRangeTexts(of: service)
        guard !texts.isEmpty else { return nil }
        let parsed: [IPNetwork] = texts.compactMap { IPNetwork($0.filter { !$0.isWhitespace }) }
        let sorted: [IPNetwork] = parsed.sorted {
            $0.base == $1.base ? $0.prefixLength < $1.prefixLength : $0.base < $1.base
        }
        var ranges: [IPNetwork] = []
        for range in sorted
        where range.family == host.family && ranges.last?.overlaps(range) != true {
            ranges.append(range)
        }
        return ranges
    }

    private var affinitySeconds: Int64? {
        guard spec.sessionAffinity == "ClientIP" else { return nil }
        let seconds: Int64 = spec.sessionAffinityConfig.clientIP.timeoutSeconds ?? 10_800
        return min(max(seconds, 1), 86_400)
    }
}
