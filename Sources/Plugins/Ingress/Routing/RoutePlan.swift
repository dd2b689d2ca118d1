import Basics
import Documents
package import Informers
import Kinds
package import Objects
import Views

/// What the Ingresses of one revision ask for: routes, certificates and warnings. Pure.
package struct RoutePlan: Sendable {
    package static let kinds: [ResourceKind] = [.ingress, .ingressClass, .service, .endpointSlice]
    static let className = "martlet"
    static let controllerName = "martlet.io/ingress"
    static let noEndpointsReason = "NoEndpoints"
    private static let serviceLabel = "kubernetes.io/service-name"
    private static let foreignAnnotationPrefixes = [
        "nginx.ingress.kubernetes.io/", "traefik.ingress.kubernetes.io/", "ingress.kubernetes.io/",
    ]

    struct CertificateUse {
        let ingress: Object
        let secret: ObjectReference
        let hosts: [String]
    }

    private struct Problem {
        let reason: String
        let message: String
    }

    package private(set) var router = Router()
    package private(set) var warnings: [EventRecord] = []
    /// Oldest first, which is their precedence.
    package private(set) var ingresses: [Object] = []
    private(set) var certificates: [CertificateUse] = []
    private var services: Set<ObjectReference> = []
    private var slices: [ObjectReference: [DiscoveryV1.EndpointSlice]] = [:]
    private var resolved: [String: (index: Int, problem: Problem?)] = [:]

    package init(_ view: ClusterView) {
        let served = view.all(.ingress).filter { Self.serves($0, view) }
        let dated = served.map { (time: $0.creationTimestamp?.seconds ?? 0, object: $0) }
        ingresses = dated.sorted {
            if $0.time != $1.time { return $0.time < $1.time }
            return ObjectReference($0.object) < ObjectReference($1.object)
        }.map(\.object)
        for namespace in Set(ingresses.map(\.namespace)) {
            for slice in view.all(.endpointSlice, in: namespace) {
                slices[Self.service(of: slice), default: []].append(.init(slice.json))
            }
        }
        // The default backend of an Ingress for named hosts is the last resort for other hosts.
        let defaults = ingresses.compactMap { add($0, view) }
        if let oldest = defaults.first { _ = router.addDefault(oldest, host: "") }
        slices = [:]
    }

    /// False if a plan made after the change would be the same.
    package func isAffected(by change: Change) -> Bool {
        if change.kind == .service { return services.contains(change.reference) }
        guard change.kind == .endpointSlice else { return true }
        let versions = [change.old, change.new].compactMap { $0 }
        return versions.contains { services.contains(Self.service(of: $0)) }
    }

    private static func service(of slice: Object) -> ObjectReference {
        ObjectReference(.service, namespace: slice.namespace, name: slice.label(serviceLabel) ?? "")
    }

    private static func serves(_ ingress: Object, _ view: ClusterView) -> Bool {
        let field = NetworkingV1.Ingress(ingress.json).spec.ingressClassName
        guard let name = field ?? ingress.annotation("kubernetes.io/ingress.class") else {
            return true
        }
        guard let object = view.object(.ingressClass, "", name) else { return name == className }
        return NetworkingV1.IngressClass(object.json).spec.controller == controllerName
    }

    private mutating func warn(_ ingress: Object, _ reason: String, _ message: String) {
        warnings.append(EventRecord(.warning, reason, message, about: ingress))
    }

    /// Returns the default backend of the Ingress.
    private mutating func add(_ ingress: Object, _ view: ClusterView) -> Int? {
        let spec = NetworkingV1.Ingress(ingress.json).spec
        warnOfIgnoredSettings(ingress, view)
        for rule in spec.rules {
            for path in rule.http.paths {
                let route = Router.Rule(
                    path: path.path, isExact: path.pathType == "Exact",
                    backend: resolve(path.backend, of: ingress, view))
                if router.add(route, host: rule.host) { continue }
                let place = rule.host + path.path
                warn(ingress, "RuleConflict", "an older rule already routes \"\(place)\"")
            }
        }
        let hosts = spec.rules.isEmpty ? [""] : spec.rules.map(\.host)
        for tls in spec.tls where !tls.secretName.isEmpty {
            let secret = ObjectReference(
                .secret, namespace: ingress.namespace, name: tls.secretName)
            certificates.append(
                CertificateUse(
                    ingress: ingress, secret: secret, hosts: tls.hosts.isEmpty ? hosts : tls.hosts))
        }
        guard spec.defaultBackend.exists else { return nil }
        let backend = resolve(spec.defaultBackend, of: ingress, view)
        for host in hosts where !router.addDefault(backend, host: host) {
            let name = host.isEmpty ? "all hosts" : host
            warn(ingress, "RuleConflict", "an older Ingress sets the default backend for \(name)")
        }
        return backend
    }

    private mutating func warnOfIgnoredSettings(_ ingress: Object, _ view: ClusterView) {
        let keys = ingress.annotations.keys.filter { key in
            Self.foreignAnnotationPrefixes.contains { key.hasPrefix($0) }
        }
        for key in keys.sorted().prefix(20) {
            warn(ingress, "Unsupported", "annotation \(key) has no effect")
        }
        let name = NetworkingV1.Ingress(ingress.json).spec.ingressClassName ?? Self.className
        if let object = view.object(.ingressClass, "", name),
            NetworkingV1.IngressClass(object.json).spec.parameters.exists
        {
            warn(ingress, "Unsupported", "the parameters of IngressClass \(name) have no effect")
        }
    }

    /// A broken backend keeps its routes, so that its requests do not reach another Service.
    private mutating func resolve(
        _ target: NetworkingV1.IngressBackend, of ingress: Object, _ view: ClusterView
    ) -> Int {
        let port = target.service.port
        let portText = port.name.isEmpty ? String(port.number) : port.name
        let service = ObjectReference(
            .service, namespace: ingress.namespace, name: target.service.name)
        var backend = Backend(name: "\(service.namespace)/\(service.name):\(portText)")
        let entry: (index: Int, problem: Problem?)
        if let known = resolved[backend.name] {
            entry = known
        } else {
            entry = (router.backends.count, fill(&backend, service, port: portText, view))
            services.insert(service)
            router.backends.append(backend)
            resolved[backend.name] = entry
        }
        if let problem = entry.problem { warn(ingress, problem.reason, problem.message) }
        return entry.index
    }

    private func fill(
        _ backend: inout Backend, _ service: ObjectReference, port wanted: String,
        _ view: ClusterView
    ) -> Problem? {
        func problem(_ reason: String, _ text: String) -> Problem {
            Problem(reason: reason, message: "Service \"\(service.name)\" \(text)")
        }
        guard !service.name.isEmpty else {
            return Problem(reason: "Unsupported", message: "resource backends are not supported")
        }
        guard let object = view[service] else { return problem("BackendNotFound", "not found") }
        let spec = CoreV1.Service(object.json).spec
        guard spec.type != "ExternalName" else {
            return problem("Unsupported", "has type ExternalName, which cannot be a backend")
        }
        let ports = spec.ports.filter { $0.protocol == "TCP" || $0.protocol.isEmpty }
        let number = Int64(wanted)
        guard
            let port = ports.first(where: { number == nil ? $0.name == wanted : $0.port == number })
        else { return problem("BackendNotFound", "has no TCP port \(wanted)") }
        switch port.appProtocol?.lowercased() {
        case "kubernetes.io/h2c", "h2c", "http2", "grpc": backend.speaksHTTP2 = true
        case "https", "grpcs", "kubernetes.io/wss":
            return problem("Unsupported", "expects TLS on port \(wanted); backends get plain HTTP")
        default: break
        }
        backend.endpoints = endpoints(of: service, portName: port.name)
        guard backend.endpoints.isEmpty else { return nil }
        return problem(Self.noEndpointsReason, "has no ready endpoints for port \(wanted)")
    }

    /// The ready endpoints or, if there are none, the terminating ones that still serve.
    private func endpoints(of service: ObjectReference, portName: String) -> [Endpoint] {
        var ready: Set<Endpoint> = []
        var terminating: Set<Endpoint> = []
        for slice in slices[service] ?? [] {
            guard let number = slice.ports.first(where: { $0.name ?? "" == portName })?.port,
                let port = UInt16(exactly: number)
            else { continue }
            for entry in slice.endpoints {
                guard let text = entry.addresses.first, let address = IPAddress(text)
                else { continue }
                let conditions = entry.conditions
                if conditions.ready != false {
                    ready.insert(Endpoint(address: address, port: port))
                } else if conditions.serving != false, conditions.terminating == true {
                    terminating.insert(Endpoint(address: address, port: port))
                }
            }
        }
        return (ready.isEmpty ? terminating : ready).sorted {
            $0.address == $1.address ? $0.port < $1.port : $0.address < $1.address
        }
    }
}
