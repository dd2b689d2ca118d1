import Basics
import HTTP
import NIOCore
import Reconciling

/// Requests on routes with annotations.
extension Exchange {
    func attempt(annotated main: Backend) throws(Refusal) {
        let parsed: HTTPClientRequest = original.http2Request
        addedHeaders = policy?.cors?.headers(origin: parsed.headers["origin"])
        let port: Int? = worker.routes.ingresses.tlsPort
        if let answer = policy?.answer(to: original, parsed, from: origin, tlsPort: port) {
            throw answer
        }
        if let login = policy?.login {
            guard try isSignedIn(login, parsed.headers["authorization"]) else { return }
            request.removeAuthorization()
        }
        if let template = policy?.rewriteTarget, let pattern = main.rewritePattern {
            request.setTarget(
                try PathRewrite.target(
                    template, pattern: pattern, path: original.path, original: parsed.target))
        }
        let tokens: [String] = policy?.affinity.map { parsed.headers.cookies($0.name) } ?? []
        let chosen: Backend = choose(main, parsed.headers, tokens)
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

    /// The backend or its canary.
    private func choose(_ main: Backend, _ headers: HTTPHeaders, _ tokens: [String]) -> Backend {
        guard let (canary, other) = main.canary,
            other.endpoints.contains(where: { !failed.contains($0) })
        else { return main }
        if let isRequested = canary.isRequested(by: headers) { return isRequested ? other : main }
        return [main, other].first { $0.endpoint(tokens) != nil }
            ?? (Double.random(in: 0..<1) < canary.share ? other : main)
    }

    /// False while the Secret is being read or the password checked. The exchange then continues
    /// by itself.
    private func isSignedIn(_ login: RoutePolicy.Login, _ header: String?) throws(Refusal) -> Bool {
        let read: PasswordFile?? = worker.passwords.withLock { $0[login.secret] }
        if case .none = read, let pause = secretWait.next() {
            worker.loop.assumeIsolated().scheduleTask(in: pause) { self.attempt() }
            return false
        }
        guard let file = read ?? nil else {
            throw Refusal(503, "the Secret with this route's passwords is missing")
        }
        let challenge = Refusal(
            401, "a user name and password are required",
            headers: ["www-authenticate": "Basic realm=\"\(login.realm)\""])
        guard let attempt = file.attempt(header, for: login) else { throw challenge }
        if file.hasAccepted(attempt) { return true }
        let isQueued: Bool = worker.passwordChecks.submit(namespace: login.secret.namespace) {
            file.verify(attempt)
        } done: { isValid in
            if isValid { self.attempt() } else { self.refuse(challenge) }
        }
        guard isQueued else { throw Refusal(429, "too many passwords are being checked") }
        return false
    }
}
