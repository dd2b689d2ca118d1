import Basics
import KernelState
import Kinds

/// Finds the tracked UDP flows that a route update has made wrong.
///
/// Rules see only the first packet of a flow. A UDP client that keeps its source port would go on
/// sending to a removed backend, or to none if it started before the Service existed.
public struct StaleFlows: Sendable {
    /// The backends that flows may have, for each UDP frontend that was touched.
    private var valid: [AddressPort: Set<AddressPort>] = [:]

    public init() {}

    public var isEmpty: Bool { valid.isEmpty }

    public mutating func note(old: RouteSet, new: RouteSet) {
        for frontend in old.frontends.keys where frontend.transport == .udp {
            valid[frontend.destination] = []
        }
        var backends: [String: Set<AddressPort>] = [:]
        for (frontend, route) in new.frontends where frontend.transport == .udp {
            backends[route.name] = backends[route.name] ?? route.backends.union(route.draining)
            valid[frontend.destination] = backends[route.name]
        }
    }

    /// Arguments of the `conntrack` commands that delete the stale flows in `conntrack -L` output.
    public func deletions(in listing: String) -> Set<[String]> {
        UDPFlows.deletions(in: listing, where: isStale)
    }

    func delete(_ family: IPFamily) async throws(KernelError) {
        try await UDPFlows.delete(family, where: isStale)
    }

    private func isStale(_ frontend: UDPFlows.End, _ backend: UDPFlows.End) -> Bool {
        valid[AddressPort(frontend.address, frontend.port)]?
            .contains(AddressPort(backend.address, backend.port)) == false
    }
}
