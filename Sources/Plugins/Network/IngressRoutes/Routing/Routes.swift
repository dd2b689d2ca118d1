import Basics

/// Decides between the Ingresses and the Gateways of one host. Pure.
///
/// A class, so that a request retains one object of its own thread instead of each shared table.
package final class Routes: Sendable {
    package enum Choice {
        case ingress(Backend)
        case route(Candidate)

        var identity: ObjectIdentifier {
            switch self {
            case .ingress(let backend): ObjectIdentifier(backend)
            case .route(let candidate): ObjectIdentifier(candidate)
            }
        }
    }

    package static var noAuthenticationRule: Refusal {
        Refusal(503, "no rule of its own leads to the authentication server")
    }

    package let ingresses: Router
    package let gateways: GatewayRouter

    package init(ingresses: Router, gateways: GatewayRouter) {
        self.ingresses = ingresses
        self.gateways = gateways
    }

    /// Whose TLS handshake a connection gets.
    package enum Handshake: Sendable {
        case ingress
        case listener
        /// The listener's certificate for a name that has none as an Ingress's, and no request for
        /// the client's.
        case shared
    }

    /// The rule for a request. One to an authentication server never gets a site's catch-all.
    package func choose(_ head: RequestHead, from origin: Origin) throws(Refusal) -> Choice? {
        let choice: Choice? = try match(head, from: origin)
        guard let subject = head.subject, let choice else { return choice }
        let mayAnswer: Bool
        switch choice {
        case .ingress(let backend):
            mayAnswer = ingresses.mayAuthenticate(backend, host: head.host, subject)
        case .route(let candidate):
            let namesHost: Bool = gateways.port(of: origin)?.namesHost(of: head) == true
            mayAnswer = !subject.excludedPaths(ruleNamesHost: namesHost)
                .contains(where: candidate.match.covers)
        }
        guard mayAnswer, pin(against: choice, for: head) == nil else {
            throw Self.noAuthenticationRule
        }
        return choice
    }

    /// The pin that forbids a rule to answer this request as an authentication server.
    func pin(against choice: Choice, for head: RequestHead) -> AuthenticationPin? {
        var steps: Int = IngressLimits.matchSteps
        return ingresses.pins[head.host]?.first { pin in
            guard head.path.starts(with: pin.target.path) else { return false }
            switch choice {
            case .route(let candidate): return candidate.match.covers(pin.excludedPath)
            case .ingress(let backend):
                let rules: HostRoutes? = ingresses.hosts.first(matching: head.host) { $0 }
                let excluded: [Bytes] = [pin.excludedPath]
                return !(backend.name == pin.backend && backend.policy?.altersQuestions != true)
                    && rules?.hasRule(for: backend, excluding: excluded, steps: &steps) != true
            }
        }
    }

    /// On a port that both serve, routes get only what no Ingress answers. Those without a hostname
    /// get nothing of a host that an Ingress names.
    func match(_ head: RequestHead, from origin: Origin) throws(Refusal) -> Choice? {
        guard let port = gateways.port(of: origin) else {
            guard origin.servesIngresses else { return nil }
            return try ingressBackend(head, from: origin).map(Choice.ingress)
        }
        let isNamed: Bool = origin.servesIngresses && ingresses.names(head.host)
        if isNamed || origin.servesIngresses && ingresses.servesAnyHost,
            let backend = try ingressBackend(head, from: origin)
        {
            return .ingress(backend)
        }
        guard let found = try port.route(head, from: origin, needsHostname: isNamed) else {
            return nil
        }
        if origin.servesIngresses, !ingresses.unserved.values.isEmpty {
            // An Ingress comes before all routes, so a narrower hostname alone does not replace it.
            let (namesHost, length) = (port.namesHost(of: head), found.match.pathLength)
            let isClosed: Bool = ingresses.hasUnservedGuard(host: head.host, path: head.path) {
                $0.pathLength > length || $0.host == .exact && !namesHost
            }
            if isClosed { return .ingress(.closed) }
        }
        return .route(found)
    }

    private func ingressBackend(_ head: RequestHead, from origin: Origin) throws(Refusal)
        -> Backend?
    {
        // The handshake was for another name, so the backend has not checked this client.
        if origin.isTLS, ingresses.passthrough(for: head.host) != nil {
            throw Refusal(421, "this host needs a connection of its own")
        }
        return try ingresses.route(host: head.host, path: head.path, isSecure: origin.isSecure)
    }

    /// For a server name on the ingress's TLS port. Wherever an Ingress may get a request, the
    /// connection carries HTTP, needs no client certificate and keeps the Ingress's certificate.
    package func handshake(for name: String, onPort port: Int, hasIngressCertificate: Bool)
        -> Handshake
    {
        guard !hasIngressCertificate,
            let entrance = gateways.port(port, at: nil)?.entrance(for: name)
        else { return .ingress }
        // Without a name, a client may go on to ask for any host.
        let mayReachIngress: Bool =
            ingresses.servesAnyHost
            || (name.isEmpty ? !ingresses.hosts.values.isEmpty : ingresses.names(name))
        guard mayReachIngress else { return .listener }
        return entrance.mode == .https && entrance.clientAuthorities == nil ? .shared : .ingress
    }

    /// The request with a path that leads to the same rule however a backend reads it. The path
    /// stays as it came if it does that already, so that an application can tell `%2F` from `/`.
    package func unambiguous(_ head: RequestHead, from origin: Origin) -> RequestHead {
        guard let literal = head.readLiterally else { return head }
        if let one = try? choose(head, from: origin),
            let other = try? choose(literal, from: origin),
            one.identity == other.identity
        {
            return head
        }
        var normal: RequestHead = head
        normal.forwardNormalPath()
        return normal
    }

    package func uses(_ endpoint: Endpoint) -> Bool {
        ingresses.routes(to: endpoint) || gateways.routes(to: endpoint)
    }

    /// The Ingress backend, or the route with the endpoints of its rule, for comparisons.
    package func describe(_ head: RequestHead, from origin: Origin) -> String {
        do {
            switch try choose(head, from: origin) {
            case nil: return "none"
            case .ingress(let backend)?: return backend.name
            case .route(let candidate)?:
                let name: RouteName = candidate.rule.names[0]
                let endpoints: [[Endpoint]?] = candidate.rule.compiled.targets.map {
                    $0.backend.id.flatMap { gateways.backends[$0]?.endpoints }
                }
                return "\(name.namespace)/\(name.ingress) \(endpoints)"
            }
        } catch {
            return String(error.status)
        }
    }
}
