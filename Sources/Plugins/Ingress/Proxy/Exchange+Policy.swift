import Basics
import HTTP
import NIOCore
import NIOPosix

/// Requests on routes with annotations.
extension Exchange {
    private static let passwordChecksMax: Int = 64

    func attempt(annotated index: Int) throws(Refusal) {
        let main: Backend = worker.router.backends[index]
        let parsed: HTTPClientRequest = original.http2Request
        addedHeaders = policy?.cors?.headers(origin: parsed.headers["origin"])
        if main.isClosed { throw RoutePolicy.closed }
        let port: Int? = worker.router.tlsPort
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
        let chosen: Int = choose(index, parsed.headers, tokens)
        let previous: Endpoint? = worker.router.backends[chosen].endpoint(tokens)
        guard let pool = nextPool(ofBackend: chosen, preferring: previous) else { return }
        if let affinity = policy?.affinity, pool.endpoint != previous {
            addedHeaders = addedHeaders ?? [:]
            addedHeaders?.add(
                "set-cookie",
                affinity.cookie(for: pool.endpoint, routePath: main.cookiePath, isTLS: origin.isTLS)
            )
        }
        connect(pool, ofBackend: chosen)
    }

    /// The backend at `index`, or its canary.
    private func choose(_ index: Int, _ headers: HTTPHeaders, _ tokens: [String]) -> Int {
        let backends: [Backend] = worker.router.backends
        guard let (canary, other) = backends[index].canary,
            backends[other].endpoints.contains(where: { !failed.contains($0) })
        else { return index }
        if let isRequested = canary.isRequested(by: headers) { return isRequested ? other : index }
        return [index, other].first { backends[$0].endpoint(tokens) != nil }
            ?? (Double.random(in: 0..<1) < canary.share ? other : index)
    }

    /// False while the password is being checked. The exchange then continues by itself.
    private func isSignedIn(_ login: RoutePolicy.Login, _ header: String?) throws(Refusal) -> Bool {
        guard let file = worker.passwords.withLock({ $0[login.secret] }) else {
            throw Refusal(503, "the Secret with this route's passwords is missing")
        }
        let challenge = Refusal(
            401, "a user name and password are required",
            headers: ["www-authenticate": "Basic realm=\"\(login.realm)\""])
        guard let attempt = file.attempt(header, for: login) else { throw challenge }
        if file.hasAccepted(attempt) { return true }
        guard worker.passwordChecks < Self.passwordChecksMax else {
            throw Refusal(429, "too many passwords are being checked")
        }
        worker.passwordChecks += 1
        NIOThreadPool.singleton.runIfActive(eventLoop: worker.loop) { file.verify(attempt) }
            .assumeIsolated().whenComplete { result in
                self.worker.passwordChecks -= 1
                if (try? result.get()) == true { self.attempt() } else { self.refuse(challenge) }
            }
        return false
    }
}
