import AddressRecords
import Basics
import Documents
import GatewayKinds
import Kinds
package import NetworkBudget
package import ObjectCache
package import Objects
package import Reconciling
import Store
import Views

package import struct Streams.DialRule

/// What one host can offer to listeners.
package struct ListenerHost: Sendable {
    /// The ports that Ingresses are served on, and whether with TLS. Listeners may share them.
    package var ingressPorts: [Int: Bool] = [:]
    /// Martlet's other ports.
    package var reservedPorts: Set<Int> = []
    package var reservedUDPPorts: Set<Int> = []
    /// The reserved TCP ports that are bound at one address, and thus free at a Gateway's own.
    package var singleAddressPorts: Set<Int> = []
    package var nodePorts: ClosedRange<Int> = ServiceDefaults.nodePorts
    /// Where a LoadBalancer Service would compete with a listener.
    package var address: String?
    /// For the status of Gateways.
    package var statusAddresses: [String] = []
    /// Whether other addresses in a status are left over.
    package var isOnlyHost: Bool = false

    /// Whether a Gateway that cannot share the host's address gets one of a local pool.
    package var hasLocalPool: Bool = false
    /// On a joined host. Such a host follows the cluster's pool.
    package var nodeName: String?

    package init() {}

    /// Whether no listener gets the port, even while no Service holds it.
    func keepsForNodePorts(_ port: Int) -> Bool {
        nodePorts.contains(port) && ServiceDefaults.nodePorts.contains(port)
    }

    /// Whether the sockets of the ingress are bound to all addresses.
    var listensEverywhere: Bool { nodeName != nil }
}

/// What the Gateway API's objects ask of one host: routes, ports, Secrets and statuses. Pure.
///
/// A change of a route costs in proportion to the rules for its hostnames, and a change of
/// endpoints touches no rule.
package struct GatewayPlan: Sendable {
    package static let kinds: [ResourceKind] =
        GatewayAPI.kinds + [.service, .endpointSlice, .namespace]

    private static let pool: ObjectReference = ObjectReference(
        .configMap, namespace: AddressPool.namespace, name: AddressPool.name)

    package let host: ListenerHost
    /// The objects that may need a status.
    package var sources: [ObjectReference: CachedObject] = [:]
    /// Martlet's classes, each with the reason for not accepting it.
    var classes: [String: Fault?] = [:]
    /// The specs by namespace and name.
    var grants: [String: [String: JSON]] = [:]
    var namespaceLabels: [String: JSON] = [:]
    /// LoadBalancer Services that have this host's address.
    var balancers: [ObjectReference: (owner: RouteOwner, ports: Set<ListenerPort>)] = [:]
    /// The node ports that Services hold, unless the host keeps them free anyway.
    var heldNodePorts: [ObjectReference: Set<ListenerPort>] = [:]
    /// What each Service of a Gateway has of the pool.
    var pooled: [ObjectReference: [ServiceAddress]] = [:]
    /// The Services of Gateways that have source ranges.
    private(set) var restricted: Set<ObjectReference> = []
    /// Nil until that is known, and on a host that does not follow it.
    private(set) var hasStoredPool: Bool?
    var listeners: ListenerTable = ListenerTable()
    package var routes: RouteTable = RouteTable()
    var backends: BackendTable
    var memory: GatewayMemory
    /// The sockets that the shell has tried to open, each with its failure.
    package var bindings: [ListenerSocket: String?] = [:]
    /// While the host's Node is not ready, no status lists its addresses.
    package private(set) var isHostReady: Bool = true
    /// Whether an Ingress takes requests for any host on the ingress's ports.
    private(set) var hasIngressForAnyHost: Bool = false
    var areListenersStale: Bool = false
    var staleRoutes: Set<ObjectReference> = []
    package var staleStatuses: Set<ObjectReference> = []

    package init(host: ListenerHost, rule: DialRule, memory: SharedBudget = SharedBudget()) {
        self.host = host
        let accounts = RouteAccounts(memory)
        self.memory = GatewayMemory(routes: accounts.routes)
        backends = BackendTable(rule: rule, memory: accounts.backends)
    }

    package var router: GatewayRouter {
        var router = GatewayRouter()
        router.backends = backends.backends
        // Also while a Gateway is not served, no other is served at its address.
        for address in pooled.values.joined().compactMap(\.address) { router.own[address] = [:] }
        let unserved: [ObjectReference: [Int: HostnameTable<Entrance.Unserved>]] = unservedListeners
        for (place, opening) in listeners.open {
            let key: ListenerKey = place.key
            let entrance = Entrance(
                name: key.hostname, mode: opening.mode,
                certificates: opening.certificates, clientAuthorities: opening.clientAuthorities,
                invitedAuthorities: opening.invitedAuthorities, identity: opening.identity,
                tables: routes.tables[opening.name] ?? HostnameTable(),
                unserved: unserved[listeners.gateway(of: opening.name.gateway)]?[key.port])
            router.hasIdentities = router.hasIdentities || opening.identity != nil
            router.add(entrance, for: key, at: place.address)
        }
        return router
    }

    /// The sockets to open, beside those of the ingress.
    package var wantedPorts: Set<ListenerSocket> {
        Set(listeners.open.keys.compactMap { socket(for: $0.key, at: $0.address) })
    }

    /// The ports that are served at Gateways' own addresses, whichever socket accepts there.
    package var ownPorts: Set<ListenerSocket> {
        let places: [ListenerTable.Place] = listeners.open.keys.filter { place in
            let socket: ListenerSocket? = socket(for: place.key, at: place.address)
            let failure: String? = socket.flatMap { bindings[$0] ?? nil }
            return place.address != nil && failure == nil
        }
        return Set(
            places.map {
                ListenerSocket(address: $0.address, port: $0.key.port, isUDP: $0.key.isUDP)
            })
    }

    /// The Secrets and ConfigMaps that `load` should be given.
    package var wantedObjects: Set<ObjectReference> {
        listeners.credentials.union(backends.wantedConfigMaps).union(
            host.nodeName == nil ? [] : [Self.pool])
    }

    package var isLoaded: Bool {
        wantedObjects.allSatisfy { listeners.loaded[$0] != nil || backends.authorities[$0] != nil }
    }

    // MARK: Inputs

    /// Takes changes of `kinds`. `settle` makes them effective.
    package mutating func apply(_ change: Change) {
        let reference: ObjectReference = change.reference
        switch change.kind {
        case .endpointSlice: _ = backends.apply(change)
        case .service:
            staleStatuses.formUnion(backends.apply(change))
            applyBalancer(change)
            applyNodePorts(change)
            applyAddresses(change)
        case .namespace:
            let labels: JSON? = change.new?.json.path("metadata", "labels")
            guard labels != namespaceLabels[reference.name] else { return }
            namespaceLabels[reference.name] = labels
            staleRoutes.formUnion(routes.served(in: reference.name))
            if listeners.sets.keys.contains(where: { $0.namespace == reference.name }) {
                areListenersStale = true
            }
        case GatewayAPI.referenceGrant: applyGrant(change)
        case _ where reference.name == MissingGuard.name:
            memory.missingGuards.remove(reference)
            if !change.isDeletion { memory.missingGuards.insert(reference) }
            staleRoutes.formUnion(routes.outcomes.keys)
        default:
            sources[reference] = change.cachedNew
            staleStatuses.insert(reference)
            // The Gateway's addresses decide which host writes their statuses.
            if change.kind == GatewayAPI.gateway {
                staleStatuses.formUnion(listeners.sets.filter { $0.value.parent == reference }.keys)
            }
            if change.old?.spec != change.new?.spec || change.old?.uid != change.new?.uid
                || hasNewPrecedent(change)
            {
                applySpec(change)
            }
        }
    }

    private func hasNewPrecedent(_ change: Change) -> Bool {
        guard let new = change.new else { return false }
        if let known = listeners.sets[change.reference] { return known.tenure != Tenure(new) }
        guard let known = listeners.gateways[change.reference] else { return false }
        return known.precedent != Precedent(new, on: host)
    }

    private mutating func applySpec(_ change: Change) {
        let reference: ObjectReference = change.reference
        switch change.kind {
        case GatewayAPI.backendTLSPolicy: staleStatuses.formUnion(backends.apply(change))
        case GatewayAPI.gatewayClass:
            classes[reference.name] = nil
            if let new = change.new, GatewayAPI.isServed(class: new) {
                let fault = Fault("InvalidParameters", "there are no parameters for GatewayClasses")
                classes[reference.name] = .some(new.spec["parametersRef"] == nil ? nil : fault)
            }
            areListenersStale = true
        case GatewayAPI.gateway:
            listeners.gateways[reference] = change.new.map { [host] in
                CompiledGateway(
                    $0, createRevision: change.cachedNew?.keyValue.createRevision ?? 0,
                    precedent: Precedent($0, on: host))
            }
            areListenersStale = true
        case GatewayAPI.listenerSet:
            listeners.sets[reference] = change.new.map {
                CompiledListenerSet(
                    $0, createRevision: change.cachedNew?.keyValue.createRevision ?? 0)
            }
            areListenersStale = true
        default:
            routes.replace(reference, with: change.new)
            staleRoutes.insert(reference)
        }
    }

    private mutating func applyGrant(_ change: Change) {
        let namespace: String = change.latest.namespace
        grants[namespace, default: [:]][change.latest.name] = change.new?.spec
        if grants[namespace]?.isEmpty == true { grants[namespace] = nil }
        for source in [change.old, change.new].flatMap({ $0?.spec.items("from") ?? [] }) {
            staleRoutes.formUnion(routes.served(in: source.text("namespace")))
        }
        areListenersStale = true
    }

    private mutating func applyNodePorts(_ change: Change) {
        var ports: Set<ListenerPort> = []
        if let spec = change.new.map({ CoreV1.Service($0).spec }) {
            for port in spec.ports where port.protocol != "SCTP" {
                let isUDP: Bool = port.protocol == "UDP"
                ports.insert(ListenerPort(number: Int(port.nodePort), isUDP: isUDP))
            }
            ports.insert(ListenerPort(number: Int(spec.healthCheckNodePort), isUDP: false))
        }
        ports = ports.filter { $0.number > 0 && !host.keepsForNodePorts($0.number) }
        if ports != heldNodePorts[change.reference] ?? [] { areListenersStale = true }
        heldNodePorts[change.reference] = ports.isEmpty ? nil : ports
    }

    private mutating func applyBalancer(_ change: Change) {
        let old: Set<ListenerPort>? = balancers.removeValue(forKey: change.reference)?.ports
        if let object = change.new, case let service = CoreV1.Service(object),
            service.status.loadBalancer.ingress.contains(where: { $0.ip == host.address })
        {
            let ports: [ListenerPort] = service.spec.ports.filter { $0.protocol != "SCTP" }.map {
                ListenerPort(number: Int($0.port), isUDP: $0.protocol == "UDP")
            }
            balancers[change.reference] = (
                RouteOwner(object, usesNginxAnnotations: false), Set(ports)
            )
        }
        if old != balancers[change.reference]?.ports { areListenersStale = true }
    }

    private mutating func applyAddresses(_ change: Change) {
        let new: [ServiceAddress]? = change.new.flatMap {
            ServiceAddress.isForGateway($0) ? ServiceAddress.all(of: $0) : nil
        }
        let isRestricted: Bool =
            new != nil && change.new.map(SourceRanges.restrict(service:)) == true
        if isRestricted != restricted.contains(change.reference) {
            restricted.formSymmetricDifference([change.reference])
            areListenersStale = true
        }
        guard new != pooled[change.reference] else { return }
        pooled[change.reference] = new
        areListenersStale = true
    }

    /// Takes a wanted Secret or ConfigMap; nil if it does not exist.
    package mutating func load(found object: Object?, as reference: ObjectReference) {
        if reference == Self.pool, host.nodeName != nil {
            (hasStoredPool, areListenersStale) = (object != nil, true)
        }
        load(object.map { .success($0) } ?? .failure(Fault("", "not found")), as: reference)
    }

    /// Takes what came of reading one. Nil forgets it.
    package mutating func load(_ result: Result<Object, Fault>?, as reference: ObjectReference) {
        func fault(_ reason: String, _ cause: Fault) -> Fault {
            let name: String = "\(reference.kind.kind) \(reference.namespace)/\(reference.name)"
            return Fault(reason, "\(name) \(cause.message)")
        }
        if reference.kind == .secret {
            let earlier: ListenerCertificate? =
                (try? listeners.loaded[reference]?.get()) ?? listeners.outdated[reference] ?? nil
            let read: Result<ListenerCertificate, Fault>? = result?.flatMap(
                ListenerCertificate.read)
            listeners.loaded[reference] = read?.mapError { fault("InvalidCertificateRef", $0) }
            listeners.outdated.removeValue(forKey: reference)
            if case .success? = result, case .failure? = read {
                listeners.outdated.updateValue(earlier, forKey: reference)
            }
            areListenersStale = true
        } else {
            let bundle: Result<String, Fault>? = result?.flatMap(BackendVerification.bundle)
                .mapError { fault("InvalidCACertificateRef", $0) }
            staleStatuses.formUnion(backends.load(bundle, as: reference))
            if listeners.credentials.contains(reference) { areListenersStale = true }
        }
    }

    /// Takes the outcome for each of `wantedPorts`.
    package mutating func setBindings(_ new: [ListenerSocket: String?]) {
        guard new != bindings else { return }
        bindings = new
        staleStatuses.formUnion(listeners.states.keys)
    }

    package mutating func setHostReady(_ isReady: Bool) {
        if isReady != isHostReady { staleStatuses.formUnion(listeners.states.keys) }
        isHostReady = isReady
    }

    package mutating func setIngressForAnyHost(_ exists: Bool) {
        if exists != hasIngressForAnyHost { staleStatuses.formUnion(listeners.states.keys) }
        hasIngressForAnyHost = exists
    }

    /// Brings `router` up to date. Returns the routes that were looked at again.
    @discardableResult
    package mutating func settle() -> Set<ObjectReference> {
        followBudget()
        if areListenersStale { settleListeners() }
        areListenersStale = false
        staleRoutes.formUnion(backends.refresh())
        let settled: Set<ObjectReference> = settleRoutes()
        backends.sweep()
        staleStatuses.formUnion(backends.build())
        return settled
    }

    /// The objects whose status may have to change, since the last call.
    package mutating func takeStaleStatuses() -> Set<ObjectReference> {
        defer { staleStatuses = [] }
        return staleStatuses
    }

    func permits(_ target: GatewayAPI.Reference, from user: ObjectReference) -> Bool {
        GatewayAPI.permits(
            target, from: user.kind, in: user.namespace,
            grants: (grants[target.namespace] ?? [:]).values)
    }
}
