import Basics
import Documents
import Kinds
package import Objects
import RE2
package import Reconciling
import Views

/// What the Ingresses of one revision ask for: routes, certificates and warnings. Pure.
package struct RoutePlan: Sendable {
    package static let kinds: [ResourceKind] = [.ingress, .ingressClass, .service, .endpointSlice]
    static let className = "martlet"
    static let controllerName = "martlet.io/ingress"
    static let noEndpointsReason = "NoEndpoints"
    private static let serviceLabel = "kubernetes.io/service-name"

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
    private var canaries: [(ingress: Object, rule: Canary)] = []
    private(set) var logins: [(ingress: Object, login: RoutePolicy.Login)] = []

    package init(_ view: ClusterView, tlsPort: Int? = nil) {
        router.tlsPort = tlsPort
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
        for (ingress, canary) in canaries { attach(canary, of: ingress, view) }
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
        var reader = AnnotationReader(NetworkingV1.Ingress(ingress.json).metadata.annotations)
        let canary = Canary(&reader)
        var policy: RoutePolicy?
        if canary == nil, !reader.isEmpty {
            policy = RoutePolicy(&reader, namespace: ingress.namespace, hasTLS: !spec.tls.isEmpty)
        }
        for text in reader.warnings(mayClose: canary == nil) { warn(ingress, "Unsupported", text) }
        warnOfIgnoredSettings(ingress, view)
        if let canary {
            canaries.append((ingress, canary))
            return nil
        }
        if let login = policy?.login { logins.append((ingress, login)) }
        for rule in spec.rules {
            for path in rule.http.paths { add(path, host: rule.host, of: ingress, policy, view) }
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
        let backend = resolve(spec.defaultBackend, of: ingress, policy, view)
        for host in hosts where !router.addDefault(backend, host: host) {
            let name = host.isEmpty ? "all hosts" : host
            warn(ingress, "RuleConflict", "an older Ingress sets the default backend for \(name)")
        }
        return backend
    }

    private mutating func add(
        _ path: NetworkingV1.HTTPIngressPath, host: String, of ingress: Object,
        _ policy: RoutePolicy?, _ view: ClusterView
    ) {
        let index = resolve(path.backend, of: ingress, policy, view)
        var rule = Router.Rule(path: path.path, isExact: path.pathType == "Exact", backend: index)
        if let policy, policy.usesPatterns {
            do {
                rule.pattern = try RegularExpression(
                    "(?is)^" + path.path + (rule.isExact ? "$" : ""))
            } catch {
                // Another rule would serve its requests without this one's restrictions.
                let prefix: String = literalPrefix(ofPattern: path.path)
                rule.closedPrefix = Bytes(prefix.utf8)
                router.backends[index].isClosed = true
                warn(
                    ingress, "Unsupported",
                    "path \(path.path) is not valid RE2: \(error); paths that start with "
                        + "\"\(prefix.isEmpty ? "/" : prefix)\" are closed")
            }
            if policy.rewriteTarget != path.path {
                router.backends[index].rewritePattern = rule.pattern
            }
        } else if !rule.path.isEmpty {
            router.backends[index].cookiePath = String(decoding: rule.path, as: UTF8.self)
        }
        if router.add(rule, host: host) { return }
        warn(ingress, "RuleConflict", "an older rule already routes \"\(host)\(path.path)\"")
    }

    /// A canary follows the annotations of the route that it shares, which is in its namespace.
    private mutating func attach(_ canary: Canary, of ingress: Object, _ view: ClusterView) {
        func share(_ host: String, _ path: NetworkingV1.HTTPIngressPath?) {
            guard
                let main = router.backend(
                    host: host, path: path?.path, isExact: path?.pathType == "Exact"),
                router.backends[main].name.hasPrefix(ingress.namespace + "/"),
                router.backends[main].canary == nil
            else {
                let message = "no route for \"\(host)\(path?.path ?? "")\" can take this canary"
                return warn(ingress, "RuleConflict", message)
            }
            let target = path?.backend ?? NetworkingV1.Ingress(ingress.json).spec.defaultBackend
            let index = resolve(target, of: ingress, router.backends[main].policy, view)
            router.backends[main].canary = (canary, index)
        }
        let spec = NetworkingV1.Ingress(ingress.json).spec
        for rule in spec.rules {
            for path in rule.http.paths { share(rule.host, path) }
        }
        if spec.defaultBackend.exists { share(spec.rules.first?.host ?? "", nil) }
    }

    private mutating func warnOfIgnoredSettings(_ ingress: Object, _ view: ClusterView) {
        let name = NetworkingV1.Ingress(ingress.json).spec.ingressClassName ?? Self.className
        if let object = view.object(.ingressClass, "", name),
            NetworkingV1.IngressClass(object.json).spec.parameters.exists
        {
            warn(ingress, "Unsupported", "the parameters of IngressClass \(name) have no effect")
        }
    }

    /// A broken backend keeps its routes, so that its requests do not reach another Service.
    private mutating func resolve(
        _ target: NetworkingV1.IngressBackend, of ingress: Object, _ policy: RoutePolicy?,
        _ view: ClusterView
    ) -> Int {
        let port = target.service.port
        let portText = port.name.isEmpty ? String(port.number) : port.name
        let service = ObjectReference(
            .service, namespace: ingress.namespace, name: target.service.name)
        var backend = Backend(name: "\(service.namespace)/\(service.name):\(portText)")
        backend.policy = policy
        if let problem = fill(&backend, service, port: portText, view) {
            warn(ingress, problem.reason, problem.message)
        }
        services.insert(service)
        router.backends.append(backend)
        return router.backends.count - 1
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
        let name = (backend.policy?.backendProtocol ?? port.appProtocol ?? "").lowercased()
        backend.speaksHTTP2 = ["kubernetes.io/h2c", "h2c", "http2", "grpc", "grpcs"].contains(name)
        let usesTLS = ["https", "grpcs", "kubernetes.io/wss"].contains(name)
        for var endpoint in endpoints(of: service, portName: port.name) {
            if usesTLS { endpoint.tlsProtocol = backend.speaksHTTP2 ? "h2" : "http/1.1" }
            backend.endpoints.append(endpoint)
            guard backend.policy?.affinity != nil else { continue }
            backend.endpointsByToken[CookieAffinity.token(for: endpoint)] = endpoint
        }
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
