import Documents
import NetworkBudget
import ObjectCache
import Reconciling

import struct Streams.DialRule

/// Finds the endpoints behind the backends of one namespace, within its limit.
struct ServiceLookup {
    struct Problem {
        let reason: String
        let message: String
    }

    private struct Use: Hashable {
        let target: CompiledIngress.Target
        let backendProtocol: String?
        let hasAffinity: Bool
        let passesThrough: Bool
        /// Only for an ExternalName Service.
        let externalNames: ExternalNameRule?
    }

    private let objects: NamespaceObjects
    private let sources: [String: [CachedObject]]
    private let earlier: [String: CompiledService]
    private let rule: DialRule
    private var found: [Use: (EndpointList, Problem?)] = [:]
    private var room: Int = IngressLimits.endpoints
    /// The Services whose endpoints do not fit into the memory budget.
    private var refused: Set<String> = []
    private(set) var services: [String: CompiledService] = [:]
    /// Also those that do not exist.
    private(set) var names: Set<String> = []
    private(set) var endpoints: Set<Endpoint> = []

    init(_ objects: NamespaceObjects, earlier: [String: CompiledService], rule: DialRule) {
        var sources: [String: [CachedObject]] = [:]
        for service in objects.services { sources[service.name] = [service] }
        for slice in objects.slices.sorted(by: { $0.precedes($1) }) {
            sources[slice.labels?[NamespaceObjects.serviceLabel]?.stringValue ?? ""]?.append(slice)
        }
        self.objects = objects
        self.sources = sources
        self.earlier = earlier
        self.rule = rule
    }

    /// Claims the memory for the backends of these Ingresses, before any is looked up.
    mutating func charge(
        _ served: [CompiledIngress], to memory: BudgetAccount
    ) {
        var uses: Set<Use> = []
        for ingress in served {
            for path in ingress.paths ?? [] { uses.insert(use(of: path.target, by: ingress)) }
            if let target = ingress.defaultTarget { uses.insert(use(of: target, by: ingress)) }
        }
        var counts: [String: Int] = [:]
        for target in uses.map(\.target) {
            guard let service = service(target.service) else { continue }
            counts[target.service, default: 0] +=
                service.ports[target.port].map(service.endpointCount) ?? 0
        }
        let claims: [MemoryClaim] = counts.compactMap { name, count in
            services[name]?.claim(adding: CompiledSize.endpoint * min(count, room))
        }
        memory.claim(claims, replacing: memory.objects(in: objects.namespace))
        refused = Set(claims.map(\.object).filter(memory.refuses).map(\.name))
        for name in refused { services[name] = nil }
    }

    private mutating func use(of target: CompiledIngress.Target, by ingress: CompiledIngress) -> Use
    {
        let policy: RoutePolicy? = ingress.policy
        let isExternal: Bool = service(target.service)?.isExternalName == true
        return Use(
            target: target, backendProtocol: policy?.backendProtocol,
            hasAffinity: policy?.affinity != nil, passesThrough: policy?.passesThrough == true,
            externalNames: isExternal ? objects.externalNameRule(class: ingress.className) : nil)
    }

    mutating func find(_ target: CompiledIngress.Target, for ingress: CompiledIngress)
        -> (list: EndpointList, problem: Problem?)
    {
        let use: Use = use(of: target, by: ingress)
        if let known = found[use] { return known }
        var list = EndpointList()
        let problem: Problem? = fill(&list, use)
        found[use] = (list, problem)
        return (list, problem)
    }

    private mutating func service(_ name: String) -> CompiledService? {
        guard names.insert(name).inserted, let objects = sources[name] else {
            return services[name]
        }
        services[name] =
            earlier[name]?.sources == objects ? earlier[name] : CompiledService(objects, rule: rule)
        return services[name]
    }

    private mutating func fill(_ list: inout EndpointList, _ use: Use) -> Problem? {
        func problem(_ reason: String, _ text: String) -> Problem {
            Problem(reason: reason, message: "Service \"\(use.target.service)\" \(text)")
        }
        guard !use.target.service.isEmpty else {
            return Problem(reason: "Unsupported", message: "resource backends are not supported")
        }
        guard !refused.contains(use.target.service) else {
            return problem(
                NamespaceRoutes.limitReason,
                "is not served: the namespace would exceed \(NamespaceRoutes.memoryLimit)")
        }
        guard let service = service(use.target.service) else {
            return problem("BackendNotFound", "not found")
        }
        if let restriction = service.restriction { return problem("Unsupported", restriction) }
        if let names = use.externalNames {
            guard names.allows(service.externalName) else {
                return problem(
                    "Unsupported",
                    "has the ExternalName \(service.externalName), which IngressClass "
                        + "\(names.className) does not list in \(ExternalNameRule.annotation)")
            }
            let port: CompiledService.Port? = service.ports[use.target.port]
            guard let number = port?.externalNumber ?? UInt16(use.target.port) else {
                return problem("BackendNotFound", "has no TCP port \(use.target.port)")
            }
            list.server = NamedServer(
                name: service.externalName, port: number,
                appProtocol: use.backendProtocol ?? port?.appProtocol ?? "http")
            return nil
        }
        guard let port = service.ports[use.target.port] else {
            return problem("BackendNotFound", "has no TCP port \(use.target.port)")
        }
        let count: Int = service.endpointCount(of: port)
        guard count <= room else {
            return problem(
                NamespaceRoutes.limitReason,
                "is not served: the namespace would exceed \(IngressLimits.endpoints) endpoints")
        }
        room -= count
        let declared = BackendProtocol(use.backendProtocol ?? port.appProtocol)
        list.speaksHTTP2 = declared.isHTTP2
        for var endpoint in service.endpoints(of: port) {
            if use.passesThrough { endpoints.insert(endpoint) }
            if declared.isTLS { endpoint.tlsProtocol = list.speaksHTTP2 ? "h2" : "http/1.1" }
            list.endpoints.append(endpoint)
            if use.hasAffinity { list.byToken[CookieAffinity.token(for: endpoint)] = endpoint }
        }
        endpoints.formUnion(list.endpoints)
        if let address = service.refusedAddress {
            return problem(
                "ForbiddenEndpoint",
                "has the endpoint \(address); loopback and link-local addresses are not used")
        }
        guard list.endpoints.isEmpty else {
            return service.ignoredAnnotation.map {
                problem("Unsupported", "has the annotation \($0), which has no effect")
            }
        }
        return problem(
            NamespaceRoutes.noEndpointsReason, "has no ready endpoints for port \(use.target.port)")
    }
}
