import GatewayKinds
import Kinds
import Objects
import Reconciling

/// A listener among all the others.
struct ListenerState: Sendable {
    let listener: CompiledListener
    var conflict: Fault?
    var unresolved: Fault?
    /// Unlike the other faults, this may differ between hosts.
    var portFault: Fault?
    var certificates: [ListenerCertificate] = []
    /// Whether a Secret is invalid and this host knows no earlier version. Another host may.
    var lacksCertificate: Bool = false
    /// The CAs of which a client needs a certificate, in PEM.
    var clientAuthorities: String?
    /// Set while the Gateway's check of clients has no CA.
    var clientFault: Fault?
    /// Whether a Secret or ConfigMap has not been read yet.
    var isPending: Bool = false
    /// Whether its routes are served where the port can be had.
    var isServing: Bool = false
}

/// What holds for all listeners of one Gateway.
struct GatewayState: Sendable {
    /// Shown to backends.
    var identity: ListenerCertificate?
    var unresolved: Fault?
    var isPending: Bool = false
}

struct ListenerTable: Sendable {
    struct Opening: Sendable {
        let name: RouteTable.ListenerName
        let mode: CompiledListener.Mode
        let certificates: [ListenerCertificate]
        let clientAuthorities: String?
        let identity: ListenerCertificate?
    }

    /// Of all classes.
    var gateways: [ObjectReference: CompiledGateway] = [:]
    var loaded: [ObjectReference: Result<ListenerCertificate, Fault>] = [:]
    /// For each Secret that exists but is invalid, its last valid version if there was one.
    var outdated: [ObjectReference: ListenerCertificate?] = [:]
    /// Of Martlet's Gateways.
    var states: [ObjectReference: [ListenerState]] = [:]
    var gatewayStates: [ObjectReference: GatewayState] = [:]
    /// The Secrets and ConfigMaps that they may use.
    var credentials: Set<ObjectReference> = []
    var open: [ListenerKey: Opening] = [:]
}

/// What older listeners have taken.
private struct Claims {
    /// On the hosts' addresses, which all Gateways share.
    var shared: ListenerClaims = ListenerClaims()
    /// By namespace.
    var ports: [String: Set<Int>] = [:]
    var credentials: CredentialUses = CredentialUses()
}

extension GatewayPlan {
    private static let nodePorts: ClosedRange<Int> = 30_000...32_767

    /// Decides anew for all Gateways, oldest first.
    mutating func settleListeners() {
        let earlier: [ObjectReference: [ListenerState]] = listeners.states
        let own = listeners.gateways.filter { classes[$0.value.className] != nil }
            .sorted { $0.value.precedes($1.value) }
        var claims = Claims()
        (listeners.states, listeners.gatewayStates, listeners.open) = ([:], [:], [:])
        for (reference, gateway) in own {
            listeners.gatewayStates[reference] = resolveIdentity(of: gateway, &claims.credentials)
            listeners.states[reference] = gateway.listeners.map { listener in
                var state = ListenerState(listener: listener)
                resolveCertificates(&state, of: reference, &claims.credentials)
                // While a listener moves to another Secret, it keeps its certificates.
                if state.isPending,
                    let old = earlier[reference]?.first(where: { $0.listener.name == listener.name }
                    )
                {
                    state.certificates += old.certificates
                }
                resolveClientCheck(&state, of: gateway, &claims.credentials)
                if refusal(of: gateway) == nil { admit(&state, of: gateway, &claims) }
                return state
            }
        }
        listeners.credentials = claims.credentials.all
        for (reference, states) in listeners.states {
            for state in states where state.isServing && state.portFault == nil {
                guard let mode = state.listener.mode else { continue }
                listeners.open[state.listener.key] = ListenerTable.Opening(
                    name: RouteTable.ListenerName(gateway: reference, name: state.listener.name),
                    mode: mode, certificates: state.certificates,
 clientAuthorities: state.clientAuthorities, identity: listeners.gatewayStates[reference]?.identity)
            }
        }
        for reference in Set(earlier.keys).union(listeners.states.keys) {
            let (old, new) = (earlier[reference], listeners.states[reference])
            staleStatuses.insert(reference)
            if old?.map(\.listener) != new?.map(\.listener)
                || old?.map(\.isServing) != new?.map(\.isServing)
            {
                staleRoutes.formUnion(routes.children[reference] ?? [])
            }
        }
    }

    func refusal(of gateway: CompiledGateway) -> Fault? {
        gateway.refusal ?? classes[gateway.className].flatMap { $0 }
    }

    /// Listeners of one Gateway that conflict all lose. Between Gateways the older one wins.
    private func admit(
        _ state: inout ListenerState, of gateway: CompiledGateway, _ claims: inout Claims
    ) {
        let (listener, key) = (state.listener, state.listener.key)
        guard listener.refusal == nil, let mode = listener.mode else { return }
        let siblings: [CompiledListener] = gateway.listeners.filter {
            $0.key.port == key.port && $0.name != listener.name && $0.refusal == nil
        }
        let namespace: String = gateway.owner.identity.namespace
        let reference = ObjectReference(gateway.owner.identity)
        if siblings.contains(where: { $0.mode?.isTLS != mode.isTLS }) {
            state.conflict = Fault(
                "ProtocolConflict", "port \(key.port) is used with and without TLS")
        } else if siblings.contains(where: { $0.key == key }) {
            state.conflict = Fault(
                "HostnameConflict", "another listener has this port and hostname")
        } else if let fault = claims.shared.conflict(key, isTLS: mode.isTLS, of: reference) {
            state.conflict = fault
        } else if let isTLS = host.ingressPorts[key.port], isTLS != mode.isTLS {
            state.portFault = Fault(
                "PortUnavailable",
                "the ingress serves port \(key.port) \(isTLS ? "with" : "without") TLS")
        } else if claims.ports[namespace, default: []].union([key.port]).count
            > IngressLimits.listenerPorts
        {
            state.portFault = Fault(
                "PortUnavailable", "the namespace would exceed \(IngressLimits.listenerPorts) ports"
            )
        } else {
            claims.ports[namespace, default: []].insert(key.port)
            claims.shared.add(key, isTLS: mode.isTLS, of: reference)
            state.isServing =
                !mode.needsCertificate || !state.certificates.isEmpty && state.clientFault == nil
            guard state.isServing else { return }
            state.portFault = owner(ofPort: key.port, before: gateway.owner).map {
                Fault("PortUnavailable", "port \(key.port) belongs to \($0)")
            }
        }
    }

    private func owner(ofPort port: Int, before gateway: RouteOwner) -> String? {
        if host.ingressPorts[port] != nil { return nil }
        if host.reservedPorts.contains(port) { return "Martlet" }
        if Self.nodePorts.contains(port) { return "the range of node ports" }
        let isBalanced: Bool = balancers.values.contains {
            $0.ports.contains(port) && $0.owner.precedes(gateway)
        }
        return isBalanced ? "an older LoadBalancer Service" : nil
    }
}
