package import Reconciling
package import Views

/// Limits the rules that one Service and one namespace may need. See docs/reference/limits.md.
///
/// A Service that has rules keeps them when another one does not fit.
package struct ServiceBudget: Sendable {
    private struct Account: Sendable {
        var admitted: [ObjectReference: Int] = [:]
        var total: Int = 0
        /// Those that only the namespace's limit keeps out.
        var waiting: [ObjectReference: Int] = [:]
    }

    package static let serviceMax: Int = 50_000
    package static let namespaceMax: Int = 300_000

    private var accounts: [String: Account] = [:]

    package init() {}

    /// In proportion to the Service's rules; 0 if it has none.
    package static func cost(_ service: CoreV1.Service, _ slices: [DiscoveryV1.EndpointSlice])
        -> Int
    {
        let spec: CoreV1.ServiceSpec = service.spec
        guard spec.type != "ExternalName", spec.clusterIP != "None" else { return 0 }
        let endpoints: Int = slices.reduce(0) { $0 + $1.endpoints.count }
        let addresses: Int =
            spec.externalIPs.count + service.status.loadBalancer.ingress.count
            + RouteCompiler.sourceRangeTexts(of: service).count
        // With affinity, each endpoint needs a set in the kernel.
        let weight: Int = spec.sessionAffinity == "ClientIP" ? 20 : 1
        return spec.ports.count * (4 + endpoints * weight + addresses)
    }

    /// The memory of a Service of this cost: its routes, and their text on the way to the kernel.
    static func bytes(_ service: CoreV1.Service, cost: Int) -> Int {
        4_096 * service.spec.ports.count + 256 * cost
    }

    /// Takes the new costs of changed Services, of which earlier ones have precedence. Returns the
    /// reasons for those that are refused, and the unchanged Services that fit by now.
    package mutating func update(
        _ costs: [(service: ObjectReference, cost: Int)]
    ) -> (refusals: [ObjectReference: String], readmitted: [ObjectReference]) {
        var established: Set<ObjectReference> = []
        for (service, cost) in costs {
            accounts[service.namespace]?.waiting[service] = nil
            guard let old = accounts[service.namespace]?.admitted.removeValue(forKey: service)
            else { continue }
            accounts[service.namespace]?.total -= old
            if cost <= old, admit(service, cost) { established.insert(service) }
        }
        var refusals: [ObjectReference: String] = [:]
        for (service, cost) in costs where !established.contains(service) {
            if cost > Self.serviceMax {
                refusals[service] = "its size is over \(Self.serviceMax)"
            } else if !admit(service, cost) {
                refusals[service] = "its namespace's Services are over size \(Self.namespaceMax)"
                accounts[service.namespace]?.waiting[service] = cost
            }
        }
        var readmitted: [ObjectReference] = []
        for namespace in Set(costs.map(\.service.namespace)) {
            for (service, cost) in (accounts[namespace]?.waiting ?? [:]).sorted(by: {
                $0.key < $1.key
            }) where admit(service, cost) {
                accounts[namespace]?.waiting[service] = nil
                readmitted.append(service)
            }
            if accounts[namespace]?.total == 0 { accounts[namespace] = nil }
        }
        return (refusals, readmitted)
    }

    private mutating func admit(_ service: ObjectReference, _ cost: Int) -> Bool {
        guard cost > 0 else { return true }
        guard (accounts[service.namespace]?.total ?? 0) + cost <= Self.namespaceMax else {
            return false
        }
        accounts[service.namespace, default: Account()].admitted[service] = cost
        accounts[service.namespace]?.total += cost
        return true
    }
}
