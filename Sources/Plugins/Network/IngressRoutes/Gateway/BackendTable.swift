import Documents
import Kinds
import NetworkBudget
import ObjectCache
import Objects
import Reconciling

import struct Streams.DialRule

/// The Service ports that routes use, with their endpoints and TLS policies. Pure.
struct BackendTable: Sendable {
    enum Use: Sendable, Comparable { case http, grpc, stream, datagram }

    struct Key: Sendable, Hashable {
        let service: ObjectReference
        let port: Int
        let use: Use
    }

    private struct Entry: Sendable {
        let id: Int
        var users: Set<ObjectReference> = []
        var fault: Fault?
    }

    private let rule: DialRule
    private var services: [ObjectReference: CachedObject] = [:]
    /// By Service and name.
    private var slices: [ObjectReference: [String: CachedObject]] = [:]
    /// Of the Services in use.
    private var compiled: [ObjectReference: CompiledService] = [:]
    private var entries: [ObjectReference: [Key: Entry]] = [:]
    private var nextID: Int = 0
    /// Services whose backends are outdated, and those that may have lost their last user.
    private var stale: Set<ObjectReference> = []
    private var released: Set<Key> = []
    /// The number of endpoints of each valid backend, by the namespace of its Service.
    private var sizes: [String: [Key: Int]] = [:]
    /// Those that do not fit into that namespace's limit.
    private var refused: [String: Set<Key>] = [:]
    /// For `build`.
    private var changed: Set<Key> = []
    private(set) var policies: [ObjectReference: BackendPolicy] = [:]
    /// By Service.
    private(set) var policyNames: [ObjectReference: Set<ObjectReference>] = [:]
    private(set) var authorities: [ObjectReference: Result<String, Fault>] = [:]
    private(set) var backends: [Int: Backend] = [:]
    /// The size of each CA bundle's last valid version. It outlasts a refusal by the budget, which
    /// would otherwise shrink the claims that caused it.
    private var authorityBytes: [ObjectReference: Int] = [:]
    private let memory: BudgetAccount

    init(rule: DialRule, memory: BudgetAccount) {
        self.rule = rule
        self.memory = memory
    }

    // MARK: Inputs

    /// Takes a change of a Service, an EndpointSlice or a BackendTLSPolicy. Returns the policies
    /// whose status may differ.
    mutating func apply(_ change: Change) -> Set<ObjectReference> {
        let reference: ObjectReference = change.reference
        if change.kind == .service {
            services[reference] = change.cachedNew
            return invalidate([reference])
        }
        guard change.kind != .endpointSlice else {
            for (object, cached) in [(change.old, nil), (change.new, change.cachedNew)] {
                guard let name = object?.label(NamespaceObjects.serviceLabel) else { continue }
                let service = ObjectReference(.service, namespace: reference.namespace, name: name)
                slices[service, default: [:]][reference.name] = cached
                if slices[service]?.isEmpty == true { slices[service] = nil }
                _ = invalidate([service])
            }
            return []
        }
        let before: [ObjectReference] = policies[reference]?.targets.map(\.service) ?? []
        policies[reference] = change.new.map(BackendPolicy.init)
        let after: [ObjectReference] = policies[reference]?.targets.map(\.service) ?? []
        for service in before {
            policyNames[service]?.remove(reference)
            if policyNames[service]?.isEmpty == true { policyNames[service] = nil }
        }
        for service in after { policyNames[service, default: []].insert(reference) }
        return invalidate(before + after)
    }

    /// Nil forgets the ConfigMap. Returns the policies whose status may differ.
    mutating func load(_ result: Result<String, Fault>?, as configMap: ObjectReference)
        -> Set<ObjectReference>
    {
        authorities[configMap] = result
        switch result {
        case nil: authorityBytes[configMap] = nil
        case .success(let pem): authorityBytes[configMap] = pem.utf8.count
        case .failure: break
        }
        let users: [BackendPolicy] = policies.values.filter { $0.configMaps.contains(configMap) }
        return invalidate(users.flatMap { $0.targets.map(\.service) })
    }

    private mutating func invalidate(_ touched: [ObjectReference]) -> Set<ObjectReference> {
        for service in touched where entries[service] != nil {
            stale.insert(service)
            compiled[service] = nil
        }
        return Set(touched.flatMap { policyNames[$0] ?? [] })
    }

    // MARK: Users

    mutating func acquire(_ key: Key, for route: ObjectReference) -> Result<Int, Fault> {
        if entries[key.service]?[key] == nil {
            nextID += 1
            let fault: Fault? = measure(key)
            entries[key.service, default: [:]][key] = Entry(id: nextID, fault: fault)
        }
        entries[key.service]?[key]?.users.insert(route)
        if let fault = entries[key.service]?[key]?.fault { return .failure(fault) }
        return .success(entries[key.service]?[key]?.id ?? 0)
    }

    mutating func release(_ key: Key, for route: ObjectReference) {
        entries[key.service]?[key]?.users.remove(route)
        released.insert(key)
    }

    /// Renews outdated backends. Returns the routes for which one became valid or invalid.
    mutating func refresh() -> Set<ObjectReference> {
        var routes: Set<ObjectReference> = []
        for service in stale {
            for (key, entry) in entries[service] ?? [:] {
                let fault: Fault? = measure(key)
                guard fault != entry.fault else { continue }
                entries[service]?[key]?.fault = fault
                routes.formUnion(entry.users)
            }
        }
        stale = []
        return routes
    }

    /// Forgets the backends that no route uses.
    mutating func sweep() {
        for key in released where entries[key.service]?[key]?.users.isEmpty == true {
            if let entry = entries[key.service]?.removeValue(forKey: key) {
                backends[entry.id] = nil
                setSize(nil, of: key)
            }
            if entries[key.service]?.isEmpty == true {
                (entries[key.service], compiled[key.service]) = (nil, nil)
            }
        }
        released = []
    }

    /// Brings `backends` up to date. In a namespace with too many endpoints, the largest backends
    /// are left out. Returns the routes for which that has changed.
    mutating func build() -> Set<ObjectReference> {
        var routes: Set<ObjectReference> = []
        for namespace in Set(changed.map(\.service.namespace)) {
            let new: Set<Key> = Self.excess(sizes[namespace] ?? [:])
            for key in new.symmetricDifference(refused[namespace] ?? []) {
                changed.insert(key)
                routes.formUnion(entries[key.service]?[key]?.users ?? [])
            }
            refused[namespace] = new.isEmpty ? nil : new
        }
        let services = Set(changed.map(\.service))
        let wereRefused: Set<ObjectReference> = services.filter(memory.refuses)
        memory.claim(services.compactMap(claim), replacing: Array(services))
        let turned = wereRefused.symmetricDifference(services.filter(memory.refuses))
        for service in turned.union(memory.takeTurned()) {
            changed.formUnion((entries[service] ?? [:]).keys)
        }
        for key in changed {
            guard let entry = entries[key.service]?[key] else { continue }
            let isServed: Bool =
                entry.fault == nil && excess(among: [key]) == nil && !memory.refuses(key.service)
            let made: Backend? = isServed ? backend(key, after: backends[entry.id]) : nil
            backends[entry.id] = made
        }
        changed = []
        return routes
    }

    /// The memory of one user's copy of these CAs.
    func bytes(ofAuthorities configMaps: [ObjectReference]) -> Int {
        CompiledSize.credentialFactor * configMaps.reduce(0) { $0 + (authorityBytes[$1] ?? 0) }
    }

    /// Nil for a Service that is missing or not in use.
    private func claim(of service: ObjectReference) -> MemoryClaim? {
        guard let keys = entries[service]?.keys else { return nil }
        let verifications: [Int] = (policyNames[service] ?? []).compactMap { policies[$0] }.map {
            CompiledSize.tlsContext + bytes(ofAuthorities: $0.configMaps)
        }
        let endpoints: Int = keys.reduce(0) { $0 + (sizes[service.namespace]?[$1] ?? 0) }
        return compiled[service]?.claim(
            adding: keys.count * (CompiledSize.entry + (verifications.max() ?? 0))
                + CompiledSize.endpoint * min(endpoints, IngressLimits.endpoints))
    }

    /// Names a backend that is left out.
    func excess(among keys: Set<Key>) -> Fault? {
        let first: ObjectReference? = keys.filter {
            refused[$0.service.namespace]?.contains($0) == true
        }.map(\.service).min()
        return first.map {
            Fault(
                "LimitExceeded",
                "Service \($0.namespace)/\($0.name) is not served: its namespace would exceed"
                    + " \(IngressLimits.endpoints) endpoints")
        }
    }

    private static func excess(_ sizes: [Key: Int]) -> Set<Key> {
        var total: Int = sizes.values.reduce(0, +)
        guard total > IngressLimits.endpoints else { return [] }
        func rank(_ entry: (key: Key, value: Int)) -> (Int, String, Int, Use) {
            (entry.value, entry.key.service.name, entry.key.port, entry.key.use)
        }
        var left: Set<Key> = []
        for (key, size) in sizes.sorted(by: { rank($0) > rank($1) })
        where total > IngressLimits.endpoints {
            left.insert(key)
            total -= size
        }
        return left
    }

    private mutating func setSize(_ size: Int?, of key: Key) {
        let namespace: String = key.service.namespace
        sizes[namespace, default: [:]][key] = size
        if sizes[namespace]?.isEmpty == true { sizes[namespace] = nil }
        changed.insert(key)
    }

    /// Those that the policies of Services in use name.
    var wantedConfigMaps: Set<ObjectReference> {
        let inUse: [BackendPolicy] = policies.values.filter {
            $0.targets.contains { entries[$0.service] != nil }
        }
        return Set(inUse.flatMap(\.configMaps))
    }

    // MARK: Resolving

    /// The oldest policy for exactly this target.
    func winner(for target: BackendPolicy.Target) -> BackendPolicy? {
        (policyNames[target.service] ?? []).compactMap { policies[$0] }
            .filter { $0.targets.contains(target) }.min { $0.owner.precedes($1.owner) }
    }

    /// Whether the Service, and the port if one is named, exists. The Service must be in use.
    func exists(_ target: BackendPolicy.Target) -> Bool {
        guard let service = compiled[target.service] else { return false }
        return target.section.map { service.ports[$0]?.name == $0 } ?? true
    }

    private mutating func measure(_ key: Key) -> Fault? {
        setSize(nil, of: key)
        let name: String = "\(key.service.namespace)/\(key.service.name)"
        guard let source = services[key.service] else {
            return Fault("BackendNotFound", "Service \(name) not found")
        }
        let service: CompiledService =
            compiled[key.service]
            ?? CompiledService([source] + (slices[key.service] ?? [:]).values, rule: rule)
        compiled[key.service] = service
        guard !service.isExternalName else {
            return .unsupported("Service \(name) has type ExternalName")
        }
        guard let port = Self.port(key, of: service) else {
            let transport: String = key.use == .datagram ? "UDP" : "TCP"
            return Fault("BackendNotFound", "Service \(name) has no \(transport) port \(key.port)")
        }
        setSize(service.endpointCount(of: port), of: key)
        return nil
    }

    private static func port(_ key: Key, of service: CompiledService) -> CompiledService.Port? {
        key.use == .datagram ? service.udpPorts[key.port] : service.ports[String(key.port)]
    }

    private func backend(_ key: Key, after earlier: Backend?) -> Backend? {
        guard let service = compiled[key.service], let port = Self.port(key, of: service) else {
            return nil
        }
        let name: String = "\(key.service.namespace)/\(key.service.name):\(key.port)"
        if key.use == .datagram {
            let list = EndpointList(endpoints: service.endpoints(of: port))
            return Backend(name: name, route: RouteName(), list: list)
        }
        let declared = BackendProtocol(key.use == .stream ? "" : port.appProtocol)
        var list = EndpointList(speaksHTTP2: declared.isHTTP2 || key.use == .grpc)
        let policy: BackendPolicy? =
            winner(for: BackendPolicy.Target(service: key.service, section: port.name))
            ?? winner(for: BackendPolicy.Target(service: key.service, section: nil))
        let outcome: BackendPolicy.Outcome? = policy?.outcome(authorities)
        // While a policy moves to another ConfigMap, the backend is verified as before.
        let verification: BackendVerification? =
            outcome?.isPending == true && outcome?.unresolved == nil
            ? earlier?.endpoints.first?.verification : outcome?.verification
        for var endpoint in service.endpoints(of: port) where policy == nil || verification != nil {
            if declared.isTLS || policy != nil {
                endpoint.tlsProtocol =
                    key.use == .stream ? "" : list.speaksHTTP2 ? "h2" : "http/1.1"
            }
            endpoint.verification = verification
            list.endpoints.append(endpoint)
        }
        return Backend(name: name, route: RouteName(), list: list)
    }
}
