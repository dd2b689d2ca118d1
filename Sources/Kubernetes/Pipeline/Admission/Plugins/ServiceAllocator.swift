package import Basics
import Documents
import Kinds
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

    /// The cluster's own ranges, one for each family, IPv4 first. ServiceCIDRs add to them.
    package let ranges: [IPNetwork]
    var nodePorts: ClosedRange<Int> = ServiceDefaults.nodePorts

    /// `cidr` is an IPv4 range from /12 to /28, and optionally a comma and an IPv6 range from /64
    /// to /124. Nil when it is not.
    package init?(cidr: String) {
        let parts: [Substring] = cidr.split(separator: ",", omittingEmptySubsequences: false)
        ranges = parts.compactMap { IPNetwork(String($0)) }
        guard ranges.count == parts.count, IPFamily.allCases.starts(with: ranges.map(\.family)),
            ranges.allSatisfy({ ($0.base.isIPv6 ? 64...124 : 12...28).contains($0.prefixLength) })
        else { return nil }
    }

    /// The first address, which belongs to `default/kubernetes`.
    package var apiAddress: String { ranges[0].address(at: 1)?.description ?? "" }

    package func handles(_ request: AdmissionRequest) -> Bool { request.writes(.service) }

    package func allocate(_ request: inout AdmissionRequest, _ session: AdmissionSession)
        async throws(APIError)
    {
        var service = CoreV1.Service(request.object)
        guard service.spec.type != "ExternalName" else { return }
        let claims = ServiceClaims(session, request: request)
        try completeFamilies(&service.spec, old: request.old, claims)
        try await assignAddresses(&service, claims)
        if service.spec.type != "ClusterIP" {
            try await assignPorts(&service.spec, claims, isNew: request.old == nil)
        }
        request.object = service.json
        request.guards += claims.guards
        if let revision = claims.revision {
            request.guards.append(.unchanged(ResourceKind.service.prefix(), since: revision))
        }
    }

    private func assignPorts(
        _ spec: inout CoreV1.ServiceSpec, _ claims: ServiceClaims, isNew: Bool
    ) async throws(APIError) {
        var ports: [CoreV1.ServicePort] = spec.ports
        var used: Set<Int64> = []
        var uses: Set<String> = []
        // The protocols of one port share a node port in a new Service. An update allocates anew.
        var byPort: [Int64: Int64] = [:]
        func note(_ port: CoreV1.ServicePort) {
            used.insert(port.nodePort)
            uses.insert("\(port.nodePort)/\(port.protocol)")
            if isNew { byPort[port.port] = port.nodePort }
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
        guard nodePorts.contains(Int(port)) else {
            throw claims.invalid(
                field, .integer(port),
                "provided port is not in the valid range. The range of valid ports is "
                    + "\(nodePorts.lowerBound)-\(nodePorts.upperBound)")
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
        let range: ClosedRange<Int64> = Int64(nodePorts.lowerBound)...Int64(nodePorts.upperBound)
        // As in Kubernetes, the lowest ports are left to Services that name theirs.
        let spared = Int64(nodePorts.count <= 16 ? 0 : min(max(16, nodePorts.count / 32), 128))
        let port: Int64? = try await claims.free(in: range, spared: spared) {
            (port: Int64) async throws(APIError) -> Bool in
            guard !used.contains(port), try await !claims.isTaken(String(port)) else {
                return false
            }
            return try await !claims.isServed(port)
        }
        guard let port else { throw .internalError("failed to allocate a nodePort: range is full") }
        return port
    }
}
