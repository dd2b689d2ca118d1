package import Basics
import Documents
import HostState
import Kinds
import ObjectCache
package import Objects
package import Pipeline
import Store
import Views

/// Gives Services their cluster addresses and node ports. Uniqueness holds by a guard of the same
/// commit: no Service changed since the ones in use were read.
package struct ServiceAllocator: Allocator {
    /// For the default range.
    package static let standard: ServiceAllocator = {
        guard let allocator = ServiceAllocator(cidr: "10.96.0.0/16") else { preconditionFailure() }
        return allocator
    }()

    package let range: IPNetwork
    private static let nodePorts: ClosedRange<Int64> = 30000...32767
    private static let apiOffset: Int64 = 1
    private static let dnsOffset: Int64 = 10

    /// `cidr` is IPv4, such as `10.96.0.0/16`; nil when it is not.
    package init?(cidr: String) {
        guard let range = IPNetwork(cidr), !range.base.isIPv6,
            (12...28).contains(range.prefixLength)
        else { return nil }
        self.range = range
    }

    /// The first address, which belongs to `default/kubernetes`.
    package var apiAddress: String { address(Self.apiOffset) }

    private var offsets: ClosedRange<Int64> { 1...Int64(range.hostMask) - 1 }

    private func address(_ offset: Int64) -> String {
        range.address(at: UInt128(offset))?.description ?? ""
    }

    package func handles(_ request: AdmissionRequest) -> Bool { request.writes(.service) }

    package func allocate(_ request: inout AdmissionRequest, _ session: AdmissionSession)
        async throws(APIError)
    {
        var service = CoreV1.Service(request.object)
        guard service.spec.type != "ExternalName" else { return }
        let claims = ServiceClaims(session, request: request)
        try await assignAddress(&service, claims)
        if service.spec.type != "ClusterIP" { try await assignPorts(&service.spec, claims) }
        request.object = service.json
        if let revision = claims.revision {
            request.guards.append(.unchanged(ResourceKind.service.prefix(), since: revision))
        }
    }

    private func assignAddress(_ service: inout CoreV1.Service, _ claims: ServiceClaims)
        async throws(APIError)
    {
        let given: String = service.spec.clusterIP
        let reserved: [String: String] = [
            apiAddress: "default/kubernetes", address(Self.dnsOffset): "kube-system/kube-dns",
        ]
        func refusal(_ reason: String) -> APIError {
            claims.invalid(
                "spec.clusterIPs", [.string(given)], "failed to allocate IP \(given): \(reason)")
        }
        if given.isEmpty {
            let offset: Int64? = try await claims.free(
                in: offsets, spared: min(max(16, (offsets.upperBound + 2) / 16), 256),
                excluding: [Self.apiOffset, Self.dnsOffset], name: address)
            guard let offset else {
                throw .internalError("failed to allocate a serviceIP: range is full")
            }
            service.spec.clusterIP = address(offset)
        } else if given != "None", !claims.held.contains(given) {
            guard let parsed = IPAddress(given), parsed.description == given,
                range.contains(parsed),
                offsets.contains(Int64(parsed.value - range.base.value))
            else {
                throw refusal(
                    "the provided IP is not in the valid range. The range of valid IPs is \(range)")
            }
            if try await claims.isTaken(given) { throw refusal("provided IP is already allocated") }
            if let owner = reserved[given],
                owner != "\(service.metadata.namespace)/\(service.metadata.name)"
            {
                throw refusal("it is reserved for the Service \(owner)")
            }
        }
        if service.spec.clusterIPs.isEmpty { service.spec.clusterIPs = [service.spec.clusterIP] }
    }

    private func assignPorts(_ spec: inout CoreV1.ServiceSpec, _ claims: ServiceClaims)
        async throws(APIError)
    {
        var ports: [CoreV1.ServicePort] = spec.ports
        var used: Set<Int64> = []
        var uses: Set<String> = []
        // The protocols of one Service port share a node port.
        var byPort: [Int64: Int64] = [:]
        func note(_ port: CoreV1.ServicePort) {
            used.insert(port.nodePort)
            uses.insert("\(port.nodePort)/\(port.protocol)")
            byPort[port.port] = port.nodePort
        }
        for (index, port) in ports.enumerated() where port.nodePort != 0 {
            try await check(port.nodePort, "spec.ports[\(index)].nodePort", claims, used: [])
            note(port)
        }
        if spec.healthCheckNodePort != 0 {
            try await check(
                spec.healthCheckNodePort, "spec.healthCheckNodePort", claims, used: used)
        } else if spec.type == "LoadBalancer", spec.externalTrafficPolicy == "Local" {
            spec.healthCheckNodePort = try await freePort(claims, used: used)
        }
        used.insert(spec.healthCheckNodePort)
        if spec.type == "LoadBalancer", spec.allocateLoadBalancerNodePorts == false { return }
        for (index, port) in ports.enumerated() where port.nodePort == 0 {
            if let shared = byPort[port.port], !uses.contains("\(shared)/\(port.protocol)") {
                ports[index].nodePort = shared
            } else {
                ports[index].nodePort = try await freePort(claims, used: used)
            }
            note(ports[index])
        }
        spec.ports = ports
    }

    private func check(_ port: Int64, _ field: String, _ claims: ServiceClaims, used: Set<Int64>)
        async throws(APIError)
    {
        if claims.held.contains(String(port)), !used.contains(port) { return }
        guard Self.nodePorts.contains(port) else {
            throw claims.invalid(
                field, .integer(port),
                "provided port is not in the valid range. The range of valid ports is 30000-32767")
        }
        if try await claims.isServed(port) {
            throw claims.invalid(field, .integer(port), "provided port is served by Martlet")
        }
        if try await claims.isTaken(String(port)) || used.contains(port) {
            throw claims.invalid(field, .integer(port), "provided port is already allocated")
        }
    }

    private func freePort(_ claims: ServiceClaims, used: Set<Int64>) async throws(APIError) -> Int64
    {
        var excluded: Set<Int64> = used
        while let port = try await claims.free(
            in: Self.nodePorts, spared: 86, excluding: excluded, name: { String($0) })
        {
            guard try await claims.isServed(port) else { return port }
            excluded.insert(port)
        }
        throw .internalError("failed to allocate a nodePort: range is full")
    }
}

/// The addresses and node ports that Services hold, as one write sees them.
private final class ServiceClaims {
    private static let index: ObjectIndex = ObjectIndex { claims(of: $0.object) }
    private static let servedIndex: ObjectIndex = ObjectIndex { node in
        let ports: [HostPort]? = node.object.flatMap {
            HostPort.listed(HostPort.servedAnnotation, of: $0)
        }
        return Set(ports?.map { String($0.number) } ?? []).sorted()
    }

    /// What the Service held before this write. It keeps these even if the range has changed.
    let held: Set<String>
    /// Of the first lookup; nil if the write claims nothing new.
    private(set) var revision: Int64?
    private let cache: ObjectCache
    private let name: String

    /// By earlier writes of the same commit.
    private let staged: Set<String>

    init(_ session: AdmissionSession, request: AdmissionRequest) {
        cache = session.cache
        staged = Set(session.stagedObjects(.service).flatMap { Self.claims(of: $0) })
        name = request.name
        held = Set(Self.claims(of: request.old))
    }

    private static func claims(of service: Object?) -> [String] {
        guard let service else { return [] }
        let spec: CoreV1.ServiceSpec = CoreV1.Service(service).spec
        let ports: Set<Int64> = Set(spec.ports.map(\.nodePort) + [spec.healthCheckNodePort])
        return ports.subtracting([0]).map { String($0) } + [spec.clusterIP]
    }

    func isTaken(_ claim: String) async throws(APIError) -> Bool {
        do {
            let found: CachedList = try await cache.list(
                .service, index: Self.index, key: claim, revision == nil ? .current : .cached)
            revision = revision ?? found.revision
            return !found.objects.isEmpty || staged.contains(claim)
        } catch {
            throw APIError(error)
        }
    }

    /// Whether a process of Martlet has this port on some host.
    func isServed(_ port: Int64) async throws(APIError) -> Bool {
        do {
            let nodes: CachedList = try await cache.list(
                .node, index: Self.servedIndex, key: String(port), .local)
            return !nodes.objects.isEmpty
        } catch {
            throw APIError(error)
        }
    }

    /// A random free number. The first `spared` are used last, so people can choose among them.
    func free(
        in range: ClosedRange<Int64>, spared: Int64, excluding: Set<Int64>, name: (Int64) -> String
    ) async throws(APIError) -> Int64? {
        let low: Int64 = min(range.lowerBound + spared, range.upperBound)
        var random = BufferedRandom(cache)
        let start: Int64 = Int64.random(in: low...range.upperBound, using: &random)
        let order: [Range<Int64>] = [
            start..<range.upperBound + 1, low..<start, range.lowerBound..<low,
        ]
        for number in order.joined() where !excluding.contains(number) {
            if try await !isTaken(name(number)) { return number }
        }
        return nil
    }

    func invalid(_ field: String, _ value: JSON, _ detail: String) -> APIError {
        .invalid(.service, name, [.invalid(field, value, detail)])
    }
}
