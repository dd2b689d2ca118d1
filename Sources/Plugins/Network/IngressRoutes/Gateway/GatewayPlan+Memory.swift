import GatewayKinds
import Kinds
import NetworkBudget
import Objects
import Reconciling

/// What a `GatewayPlan` has of the memory budget.
struct GatewayMemory: Sendable {
    let routes: BudgetAccount
    let listeners: BudgetAccount
    /// The routes that were refused when they were last attached.
    var refusedRoutes: Set<ObjectReference> = []
    /// The namespaces with refused Secrets or CAs, as of `generation`.
    var lackingCredentials: Set<String> = []
    var generation: Int = 0
    /// The stand-ins for guarded routes and BackendTLSPolicies that are not loaded.
    var missingGuards: Set<ObjectReference> = []

    init(routes: BudgetAccount) {
        self.routes = routes
        listeners = routes.budget.account(.rules, ifRefused: "Its listeners are not served")
    }
}

/// Hosts differ in their memory, and would overwrite each other's statuses for ever. So a host
/// reports what it refuses in events, and leaves alone the statuses that depend on it.
extension GatewayPlan {
    /// Marks as stale what other claims have displaced or let in.
    mutating func followBudget() {
        let budget: SharedBudget = memory.routes.budget
        guard budget.generation != memory.generation else { return }
        memory.generation = budget.generation
        staleRoutes.formUnion(memory.routes.takeTurned())
        if !memory.listeners.takeTurned().isEmpty { areListenersStale = true }
        let lacking: Set<String> = budget.namespacesLackingCredentials
        guard lacking != memory.lackingCredentials else { return }
        memory.lackingCredentials = lacking
        staleStatuses.formUnion(Array(listeners.states.keys) + backends.policies.keys)
    }

    /// Each listener has its own copy of its clients' CAs, and a TLS context for each certificate.
    func bytes(of listener: CompiledListener, on gateway: CompiledGateway) -> Int {
        let named: [GatewayAPI.Reference] =
            gateway.clientCheck(onPort: listener.key.port)?.authorities ?? []
        let authorities: Int = backends.bytes(
            ofAuthorities: named.map {
                ObjectReference(.configMap, namespace: $0.namespace, name: $0.name)
            })
        return CompiledSize.entry + authorities
            + listener.certificates.count * (CompiledSize.tlsContext + authorities)
    }

    /// Whether another host may serve more routes of a Gateway or a ListenerSet.
    func lacksRoutes(of holder: ObjectReference) -> Bool {
        !host.isOnlyHost && !memory.refusedRoutes.isDisjoint(with: routes.children[holder] ?? [])
    }

    /// Whether a route of that namespace must not reach a Service of the other, because a guard
    /// that is not loaded may concern it.
    func lacksGuard(forRoutesOf own: String, toServicesOf other: String) -> Bool {
        memory.missingGuards.contains {
            $0.namespace == ($0.kind == GatewayAPI.backendTLSPolicy ? other : own)
        }
    }

    /// Whether a host with more memory may give the object another status.
    func withholdsStatus(of reference: ObjectReference) -> Bool {
        if !host.isOnlyHost, memory.routes.budget.refusesCopies(in: reference.namespace) {
            return true
        }
        if routes.all[reference] != nil {
            return !host.isOnlyHost && memory.refusedRoutes.contains(reference)
        }
        let named: [GatewayAPI.Reference] =
            listeners.states[reference, default: []].flatMap(\.listener.certificates)
        let namespaces: [String] = [reference.namespace] + named.map(\.namespace)
        if !memory.lackingCredentials.isDisjoint(with: namespaces) { return true }
        return backends.policies[reference] != nil && !host.isOnlyHost
            && memory.refusedRoutes.contains { $0.namespace == reference.namespace }
    }
}
