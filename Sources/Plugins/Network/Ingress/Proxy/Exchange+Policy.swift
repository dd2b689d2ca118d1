import Basics
import HTTP
import IngressRoutes
import Logging
import NIOCore
import Reconciling

/// Requests on routes with annotations.
extension Exchange {
    func attempt(annotated main: Backend) throws(Refusal) {
        let values = RequestTemplate.Values(original, from: origin, to: main)
        if let redirect = main.redirect { throw try redirect.answer(values) }
        let parsed: HTTPClientRequest = values.parsed
        addedHeaders = policy?.cors?.headers(origin: parsed.headers["origin"])
        let port: Int? = worker.routes.ingresses.tlsPort
        if let answer = try policy?.answer(values, tlsPort: port) { throw answer }
        if let policy {
            guard let approval = try signIn(under: policy, values) else { return }
            if policy.login != nil { request.removeAuthorization() }
            policy.authentication?.pass(approval, into: &request)
        }
        if let host = try policy?.backendHost?.filled(with: values) {
            request.apply(HeaderChanges(setHost: host))
        }
        if let template = policy?.rewriteTarget, let pattern = main.rewritePattern {
            request.setTarget(
                try PathRewrite.target(
                    template, pattern: pattern, path: original.path, original: parsed.target))
        }
        let tokens: [String] = policy?.affinity.map { parsed.headers.cookies($0.name) } ?? []
        var chosen: Backend = choose(main, parsed.headers, tokens)
        route = chosen.route
        if let server = chosen.list.server {
            guard let found = try find(server, for: chosen.route.namespace) else { return }
            chosen = found
        }
        let previous: Endpoint? = chosen.endpoint(tokens)
        guard let pool = nextPool(of: chosen, preferring: previous) else { return }
        if let affinity = policy?.affinity, pool.endpoint != previous {
            addedHeaders = addedHeaders ?? [:]
            addedHeaders?.add(
                "set-cookie",
                affinity.cookie(
                    for: pool.endpoint, routePath: main.cookiePath, isTLS: origin.isSecure)
            )
        }
        connect(pool, of: chosen)
    }

    func connect(to server: NamedServer, for namespace: String) throws(Refusal) {
        guard let backend = try find(server, for: namespace),
            let pool = nextPool(of: backend, preferring: nil)
        else { return }
        connect(pool, of: backend)
    }

    func addAuthenticationCookies(with status: Int) {
        for cookie in authentication?.cookies(with: status) ?? [] {
            addedHeaders = addedHeaders ?? [:]
            addedHeaders?.add("set-cookie", cookie)
        }
    }

    /// Nil while the name is being looked up. The exchange then continues by itself.
    private func find(_ server: NamedServer, for namespace: String) throws(Refusal) -> Backend? {
        let found: Result<Backend, Fault>? = worker.names.find(server, for: namespace)
        if found == nil, let pause = secretWait.next() {
            worker.loop.assumeIsolated().scheduleTask(in: pause) { self.attempt() }
            return nil
        }
        switch found ?? server.failure("was not resolved in time") {
        case .success(let backend): return backend
        case .failure(let fault):
            worker.log.warning("an Ingress in namespace \(namespace): \(fault.message)")
            throw Refusal(503, "the backend's name has no usable address")
        }
    }

    /// The backend or its canary.
    private func choose(_ main: Backend, _ headers: HTTPHeaders, _ tokens: [String]) -> Backend {
        guard let (canary, other) = main.canary,
            other.list.server != nil || other.endpoints.contains(where: { !failed.contains($0) })
        else { return main }
        if let isRequested = canary.isRequested(by: headers) { return isRequested ? other : main }
        return [main, other].first { $0.endpoint(tokens) != nil }
            ?? (Double.random(in: 0..<1) < canary.share ? other : main)
    }
}
