import ClusterView
import NetworkBudget
import Objects
import PluginParameters
import Views

/// Makes the records of Services, as far as they fit into the memory budget.
struct ZoneCompiler: Sendable {
    private let memory: BudgetAccount
    private let domain: String

    init(_ budget: SharedBudget, domain: String = NetworkConstants.clusterDomain) {
        self.domain = domain
        memory = budget.account(
            .rules, ifRefused: "DNS has no records for the Service's endpoints and ports")
    }

    /// The new records of each Service that may have others now, by namespace and name.
    func updates(_ view: ClusterView, _ changes: [Change]) -> [String: [DNSRecord]] {
        func slices(_ key: ObjectReference) -> [DiscoveryV1.EndpointSlice] {
            view.endpointSlices(of: key).map { DiscoveryV1.EndpointSlice($0) }
        }
        let keys = Array(memory.takeTurned().union(changes.flatMap(\.services)))
        let claims: [MemoryClaim] = keys.compactMap { key in
            view[key].map {
                MemoryClaim(ServiceRecords.bytes(CoreV1.Service($0), slices: slices(key)), for: $0)
            }
        }
        memory.claim(claims, replacing: keys)
        var updates: [String: [DNSRecord]] = [:]
        for key in keys {
            let records: [DNSRecord]? = view[key].map { object in
                let service = CoreV1.Service(object)
                return memory.refuses(key)
                    ? ServiceRecords(service, slices: [], domain: domain).records
                        .filter { $0.type != .srv }
                    : ServiceRecords(service, slices: slices(key), domain: domain).records
            }
            updates["\(key.namespace)/\(key.name)"] = records ?? []
        }
        return updates
    }
}
