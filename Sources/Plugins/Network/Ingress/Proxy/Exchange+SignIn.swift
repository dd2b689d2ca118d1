import Basics
import HTTP
import IngressRoutes
import Logging
import NIOCore
import Reconciling

/// Requests on routes with a password or an authentication server. These functions return nil while
/// they wait for something, and the exchange then continues by itself.
extension Exchange {
    /// Throws unless the client may enter. Returns the headers of the authentication server, which
    /// are empty if it was not asked.
    func signIn(under policy: RoutePolicy, _ values: RequestTemplate.Values) throws(Refusal)
        -> HTTPHeaders?
    {
        if values.backend.answersChallenge(original.path) { return [:] }
        if askedBy != nil, policy.authentication != nil {
            worker.log.warning("\(original.host): auth-url leads to a route that has one itself")
            throw Refusal(508, "the authentication server needs authentication")
        }
        if policy.exempts(origin.address) { return [:] }
        var challenge: Refusal?
        if let login = policy.login {
            guard let isValid = try hasPassword(for: login, values.parsed.headers["authorization"])
            else { return nil }
            if isValid, policy.satisfiesAny { return [:] }
            if !isValid { challenge = login.challenge }
        }
        if let challenge, !policy.satisfiesAny || policy.authentication == nil { throw challenge }
        guard let rule = policy.authentication else { return [:] }
        guard var (status, headers) = try answer(of: rule, values) else { return nil }
        // As in nginx, a client that the server refuses is still asked for the password.
        if let offer = challenge?.headers["www-authenticate"], status == 401 || status == 403 {
            let others: [String] = status == 401 ? headers.all("www-authenticate") : []
            headers["www-authenticate"] = ([offer] + others).joined(separator: ", ")
            status = 401
        }
        try rule.judge(status: status, headers, about: values)
        return headers
    }

    private func answer(of rule: ForwardAuthentication, _ values: RequestTemplate.Values)
        throws(Refusal) -> (status: Int, headers: HTTPHeaders)?
    {
        // An answer holds for retries, but not for another version of the Ingress.
        if let check = authentication, check.rule === rule { return check.answer }
        let check = AuthenticationCheck(
            rule, about: values, in: worker.routes.ingresses,
            domain: worker.names.domain.withLock { $0 })
        authentication?.cancel()
        authentication = check
        try check.ask(about: values, for: self)
        return nil
    }

    private func hasPassword(for login: RoutePolicy.Login, _ header: String?) throws(Refusal)
        -> Bool?
    {
        let read: PasswordFile?? = worker.passwords.withLock { $0[login.secret] }
        if case .none = read, let pause = secretWait.next() {
            worker.loop.assumeIsolated().scheduleTask(in: pause) { self.attempt() }
            return nil
        }
        guard let file = read ?? nil else {
            throw Refusal(503, "the Secret with this route's passwords is missing")
        }
        guard !hasWrongPassword, let attempt = file.attempt(header, for: login) else {
            return false
        }
        if file.hasAccepted(attempt) { return true }
        let isQueued: Bool = worker.passwordChecks.submit(namespace: login.secret.namespace) {
            file.verify(attempt)
        } done: { isValid in
            self.hasWrongPassword = !isValid
            self.attempt()
        }
        guard isQueued else { throw Refusal(429, "too many passwords are being checked") }
        return nil
    }
}
