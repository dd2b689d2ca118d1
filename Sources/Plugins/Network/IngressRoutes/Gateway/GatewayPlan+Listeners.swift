import AddressRecords
package import Basics
import GatewayKinds
import Kinds
import NetworkBudget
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
    /// The CAs, if a client is asked for a certificate but served with any or none.
    var invitedAuthorities: String?
    /// Set while the Gateway's check of clients has no CA.
    var clientFault: Fault?
    /// Whether a Secret or ConfigMap has not been read yet.
    var isPending: Bool = false
    /// Whether its routes are served where the port can be had.
    var isServing: Bool = false
}

/// What holds for all listeners of one Gateway.
struct GatewayState: Sendable {
    /// Nil for a Gateway on the hosts' addresses.
    var own: GatewayAddresses?
    /// Shown to backends.
    var identity: ListenerCertificate?
    var unresolved: Fault?
    var isPending: Bool = false
    /// The ListenerSets with a valid listener.
    var attachedSets: Int = 0

    /// Where its listeners are opened. Nil stands for the addresses of the ingress.
    var addresses: [IPAddress?] { own.map { $0.assigned.map(Optional.some) } ?? [nil] }
}

/// A socket that listeners need, beside those of the ingress.
package struct ListenerSocket: Sendable, Hashable {
    /// Nil stands for the addresses of the ingress.
    package let address: IPAddress?
    package let port: Int
    package var isUDP: Bool = false

    package init(address: IPAddress?, port: Int, isUDP: Bool = false) {
        (self.address, self.port, self.isUDP) = (address, port, isUDP)
    }
}

struct ListenerTable: Sendable {
    struct Place: Sendable, Hashable {
        /// Nil stands for the addresses of the ingress.
        let address: IPAddress?
        let key: ListenerKey
    }

    struct Opening: Sendable {
        let name: RouteTable.ListenerName
        let mode: CompiledListener.Mode
        let certificates: [ListenerCertificate]
        let clientAuthorities: String?
        let invitedAuthorities: String?
        let identity: ListenerCertificate?
    }

    /// Of all classes.
    var gateways: [ObjectReference: CompiledGateway] = [:]
    var sets: [ObjectReference: CompiledListenerSet] = [:]
    var loaded: [ObjectReference: Result<ListenerCertificate, Fault>] = [:]
    /// For each Secret that exists but is invalid, its last valid version if there was one.
    var outdated: [ObjectReference: ListenerCertificate?] = [:]
    /// Of Martlet's Gateways and their ListenerSets.
    var states: [ObjectReference: [ListenerState]] = [:]
    var gatewayStates: [ObjectReference: GatewayState] = [:]
    /// The Secrets and ConfigMaps that they may use.
    var credentials: Set<ObjectReference> = []
    var open: [Place: Opening] = [:]
    /// The TCP ports that are open at the addresses of the ingress.
    var sharedPorts: Set<Int> = []

    /// That of a Gateway, or of a ListenerSet's Gateway.
    func gatewayState(of holder: ObjectReference) -> GatewayState? {
        gatewayStates[gateway(of: holder)]
    }

    func gateway(of holder: ObjectReference) -> ObjectReference { sets[holder]?.parent ?? holder }
}

/// A Gateway or one of its ListenerSets.
private struct Holder {
    let reference: ObjectReference
    let seniority: Seniority
    let gateway: CompiledGateway
    let listeners: [CompiledListener]
    let tenure: Tenure

    var rank: (Seniority, Int, Seniority) {
        (max(seniority, gateway.seniority), reference == gateway.reference ? 0 : 1, seniority)
    }
}

/// What older listeners have taken.
private struct Claims {
    /// By the Gateway that has addresses of its own; under nil, on the hosts' addresses.
    var sites: [ObjectReference?: ListenerClaims] = [:]
    /// The listeners that work on the hosts' addresses, newer ones too.
    var working: ListenerClaims = ListenerClaims()
    /// By namespace.
    var ports: [String: Set<Int>] = [:]
    var counts: [String: Int] = [:]
    var credentials: CredentialUses = CredentialUses()

    func conflict(
        _ listener: CompiledListener, of gateway: ObjectReference, at site: ObjectReference?
    )
        -> Fault?
    {
        guard listener.refusal == nil else { return nil }
        return sites[site]?.conflict(listener, of: gateway)
            ?? (site == nil ? working.conflictWithOthers(listener, of: gateway) : nil)
    }
}

extension GatewayPlan {
    /// Decides anew for all Gateways and ListenerSets, oldest first.
    mutating func settleListeners() {
        let earlier: [ObjectReference: [ListenerState]] = listeners.states
        let earlierGateways: [ObjectReference: GatewayState] = listeners.gatewayStates
        let holders: [Holder] = holders()
        memory.listeners.claim(holders.map(claim), replacing: Array(earlier.keys))
        var claims = Claims(working: workingListeners(of: holders))
        (listeners.states, listeners.gatewayStates, listeners.open) = ([:], [:], [:])
        for holder in holders {
            let (reference, gateway) = (holder.reference, holder.gateway)
            if reference == gateway.reference {
                var common: GatewayState = resolveIdentity(of: gateway, &claims.credentials)
                if common.isPending { common.identity = earlierGateways[reference]?.identity }
                if hasOwnAddress(gateway) || takesLocalAddress(gateway, claims) {
                    common.own = GatewayAddresses(pooled[gateway.service], wishes: gateway.wishes)
                }
                listeners.gatewayStates[reference] = common
            }
            let site: ObjectReference? =
                listeners.gatewayStates[gateway.reference]?.own == nil ? nil : gateway.reference
            let conflicts: [Fault?] = Self.conflicts(of: holder, at: site, claims)
            let states: [ListenerState] = zip(holder.listeners, conflicts).map {
                listener, conflict in
                var state = ListenerState(listener: listener)
                resolveCertificates(&state, of: reference, &claims.credentials)
                let old: ListenerState? = earlier[reference]?.first {
                    $0.listener.name == listener.name
                }
                // While a listener moves to another Secret, it keeps its certificates.
                if state.isPending { state.certificates += old?.certificates ?? [] }
                resolveClientCheck(&state, of: gateway, earlier: old, &claims.credentials)
                if refusal(of: gateway) == nil {
                    state.conflict = conflict
                    admit(&state, of: gateway, at: site, &claims)
                }
                if memory.listeners.refuses(reference) {
                    let cause: String = "the namespace would exceed \(NamespaceRoutes.memoryLimit)"
                    state.portFault = Fault("PortUnavailable", cause)
                    (state.clientAuthorities, state.invitedAuthorities) = (nil, nil)
                }
                return state
            }
            listeners.states[reference] = states
            // Hosts must agree on the count, whichever version of a Secret they have seen.
            if reference != gateway.reference,
                states.contains(where: { $0.isServing || $0.lacksCertificate && $0.conflict == nil }
                )
            {
                listeners.gatewayStates[gateway.reference]?.attachedSets += 1
            }
        }
        listeners.credentials = claims.credentials.all
        openListeners()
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

    private func claim(of holder: Holder) -> MemoryClaim {
        let owner: RouteOwner = listeners.sets[holder.reference]?.owner ?? holder.gateway.owner
        return owner.claim(holder.listeners.reduce(0) { $0 + bytes(of: $1, on: holder.gateway) })
    }

    /// Martlet's Gateways and their ListenerSets. A set comes after its Gateway, and has no
    /// listeners unless that takes it.
    private func holders() -> [Holder] {
        let own = listeners.gateways.filter { classes[$0.value.className] != nil }
        var all: [Holder] = own.values.map {
            Holder(
                reference: $0.reference, seniority: $0.seniority, gateway: $0,
                listeners: $0.listeners, tenure: $0.precedent.tenure)
        }
        for (reference, set) in listeners.sets {
            guard let gateway = set.parent.flatMap({ own[$0] }) else { continue }
            let isTaken: Bool = refusal(ofSet: reference, by: gateway) == nil
            all.append(
                Holder(
                    reference: reference, seniority: set.seniority, gateway: gateway,
                    listeners: isTaken ? set.listeners : [], tenure: set.tenure))
        }
        return all.sorted { $0.rank < $1.rank }
    }

    /// Of two that overlap, the one whose spec has just changed gives way, or else the newer.
    private func workingListeners(of holders: [Holder]) -> ListenerClaims {
        var working = ListenerClaims()
        let onHosts: [Holder] = holders.filter {
            $0.gateway.precedent.worksOnHosts && refusal(of: $0.gateway) == nil
                && !hasOwnAddress($0.gateway)
        }
        for isOutdated in [false, true] {
            for holder in onHosts where holder.tenure.isOutdated == isOutdated {
                let gateway: ObjectReference = holder.gateway.reference
                for listener in holder.listeners
                where holder.tenure.listeners.contains(listener.name) && listener.refusal == nil
                    && working.conflict(listener, of: gateway) == nil
                {
                    working.add(listener, of: gateway)
                }
            }
        }
        return working
    }

    func refusal(ofSet set: ObjectReference, by gateway: CompiledGateway) -> Fault? {
        guard gateway.takesSet(in: set.namespace, labels: namespaceLabels[set.namespace]) else {
            return Fault("NotAllowed", "the Gateway takes no ListenerSets from this namespace")
        }
        return refusal(of: gateway).map { _ in
            Fault("ParentNotAccepted", "the Gateway is not accepted")
        }
    }

    /// The socket of a listener at one of its addresses; nil if it is one of the ingress.
    func socket(for key: ListenerKey, at address: IPAddress?) -> ListenerSocket? {
        if key.isUDP { return ListenerSocket(address: address, port: key.port, isUDP: true) }
        let isIngress: Bool = host.ingressPorts[key.port] != nil
        // A socket for all of the host's addresses gets the connections to a Gateway's too.
        if address == nil
            || host.listensEverywhere && (isIngress || listeners.sharedPorts.contains(key.port))
        {
            return isIngress ? nil : ListenerSocket(address: nil, port: key.port)
        }
        return ListenerSocket(address: address, port: key.port)
    }

    /// With a stored pool every Gateway has its own addresses, but one that works on the hosts'
    /// stays there until a host announces its new one. With a local pool, it keeps what it has.
    private func hasOwnAddress(_ gateway: CompiledGateway) -> Bool {
        if !gateway.wishes.isEmpty { return true }
        let records: [ServiceAddress]? = pooled[gateway.service]
        if host.nodeName != nil, gateway.precedent.worksOnHosts,
            records?.contains(where: \.isServed) != true
        {
            return false
        }
        return hasStoredPool ?? (records != nil)
    }

    /// A Gateway moves to the local pool only if it would be refused on the host's address, and
    /// only when it is new or changed.
    private func takesLocalAddress(_ gateway: CompiledGateway, _ claims: Claims) -> Bool {
        host.hasLocalPool && !gateway.precedent.staysOnHost
            && gateway.listeners.contains {
                claims.conflict($0, of: gateway.reference, at: nil) != nil
            }
    }

    private mutating func openListeners() {
        for (reference, states) in listeners.states {
            let common: GatewayState = listeners.gatewayState(of: reference) ?? GatewayState()
            for state in states where state.isServing && state.portFault == nil {
                guard let mode = state.listener.mode else { continue }
                let opening = ListenerTable.Opening(
                    name: RouteTable.ListenerName(gateway: reference, name: state.listener.name),
                    mode: mode, certificates: state.certificates,
                    clientAuthorities: state.clientAuthorities,
                    invitedAuthorities: state.invitedAuthorities, identity: common.identity)
                for address in common.addresses {
                    listeners.open[ListenerTable.Place(address: address, key: state.listener.key)] =
                        opening
                }
            }
        }
        listeners.sharedPorts = Set(
            listeners.open.keys.filter { $0.address == nil && !$0.key.isUDP }.map(\.key.port))
    }

    func refusal(of gateway: CompiledGateway) -> Fault? {
        gateway.refusal ?? classes[gateway.className].flatMap { $0 }
            ?? (restricted.contains(gateway.service) ? SourceRanges.refusal : nil)
    }

    /// For each listener of the object. Those that have not lost to another object all lose if
    /// they conflict with each other.
    private static func conflicts(of holder: Holder, at site: ObjectReference?, _ claims: Claims)
        -> [Fault?]
    {
        let lost: [Fault?] = holder.listeners.map {
            claims.conflict($0, of: holder.gateway.reference, at: site)
        }
        var uses: [ListenerPort: Set<PortUse?>] = [:]
        var counts: [ListenerKey: Int] = [:]
        for (listener, fault) in zip(holder.listeners, lost)
        where fault == nil && listener.refusal == nil {
            uses[listener.key.transportPort, default: []].insert(listener.mode?.use)
            counts[listener.key, default: 0] += 1
        }
        return zip(holder.listeners, lost).map { listener, fault in
            guard fault == nil, listener.refusal == nil else { return fault }
            if uses[listener.key.transportPort]?.count != 1 {
                return ListenerClaims.protocolConflict(on: listener.key.port)
            }
            return counts[listener.key] == 1
                ? nil : Fault("HostnameConflict", "another listener has this port and hostname")
        }
    }

    /// Gives a listener without a conflict its place, if the port and the limits allow it.
    private func admit(
        _ state: inout ListenerState, of gateway: CompiledGateway, at site: ObjectReference?,
        _ claims: inout Claims
    ) {
        let (listener, key) = (state.listener, state.listener.key)
        guard listener.refusal == nil, state.conflict == nil, let mode = listener.mode else {
            return
        }
        let namespace: String = listener.namespace
        if site == nil, !key.isUDP, let isTLS = host.ingressPorts[key.port],
            mode.use != (isTLS ? .tls : .http)
        {
            state.portFault = Fault(
                "PortUnavailable",
                "the ingress serves \(isTLS ? "HTTPS" : "HTTP") on port \(key.port)")
        } else if claims.ports[namespace, default: []].union([key.port]).count
            > IngressLimits.listenerPorts
        {
            state.portFault = Fault(
                "PortUnavailable", "the namespace would exceed \(IngressLimits.listenerPorts) ports"
            )
        } else if claims.counts[namespace, default: 0] >= IngressLimits.listeners {
            state.portFault = Fault(
                "PortUnavailable", "the namespace would exceed \(IngressLimits.listeners) listeners"
            )
        } else {
            claims.counts[namespace, default: 0] += 1
            claims.ports[namespace, default: []].insert(key.port)
            claims.sites[site, default: ListenerClaims()].add(listener, of: gateway.reference)
            state.isServing =
                !mode.needsCertificate || !state.certificates.isEmpty && state.clientFault == nil
            guard state.isServing else { return }
            state.portFault = owner(
                ofPort: key.transportPort, before: gateway.owner, isShared: site == nil
            ).map {
                Fault("PortUnavailable", "port \(key.port) belongs to \($0)")
            }
        }
    }

    private func owner(ofPort port: ListenerPort, before gateway: RouteOwner, isShared: Bool)
        -> String?
    {
        if !port.isUDP, host.ingressPorts[port.number] != nil { return nil }
        let reserved: Set<Int> = port.isUDP ? host.reservedUDPPorts : host.reservedPorts
        let isEverywhere: Bool =
            host.listensEverywhere && (port.isUDP || !host.singleAddressPorts.contains(port.number))
        if reserved.contains(port.number), isShared || isEverywhere { return "Martlet" }
        if host.keepsForNodePorts(port.number) { return "the range of node ports" }
        if heldNodePorts.values.contains(where: { $0.contains(port) }) {
            return "a Service, as its node port"
        }
        let isBalanced: Bool =
            isShared
            && balancers.values.contains {
                $0.ports.contains(port) && $0.owner.precedes(gateway)
            }
        return isBalanced ? "an older LoadBalancer Service" : nil
    }
}
