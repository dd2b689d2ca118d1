import HTTP
import IngressRoutes
import NIOCore

/// What the filters and timeouts of a rule keep for one exchange.
final class RuleState {
    var responseHeaders: [HeaderChanges] = []
    var mirrors: [Mirror] = []
    var deadline: Scheduled<Void>?
    var backendDeadline: Scheduled<Void>?
    var backoff: Scheduled<Void>?
    /// Whether the rule's timeouts replace the proxy's own.
    var hasTimeouts: Bool = false
    var retry: CompiledRoute.Retry?
    /// Those that the rule has caused so far.
    var retries: Int = 0

    func cancelDeadlines() {
        deadline.take()?.cancel()
        backendDeadline.take()?.cancel()
    }

    /// Copies of a whole request go on by themselves.
    func end() {
        cancelDeadlines()
        backoff.take()?.cancel()
        for mirror in mirrors where !mirror.hasRequestEnded { mirror.close() }
    }
}

/// Requests on routes of the Gateway API.
extension Exchange {
    func attempt(_ candidate: Candidate) throws(Refusal) {
        let rule: GatewayRule = candidate.rule
        namespace = rule.namespace
        // A retry stays with its backend, so that one that fails does not shift its share.
        let isFirst: Bool = draw == nil
        let point: UInt64 = draw ?? rule.draw()
        draw = point
        let index: Int? = rule.target(at: point)
        route = rule.names[(index ?? -1) + 1]
        if worker.routes.gateways.hasIdentities {
            identity =
                worker.routes.gateways.port(of: origin)?.entrance(for: original.host)?.identity
        }
        // A handshake for another listener, or with earlier CAs, says nothing to this backend.
        if let check = origin.certificate,
            let entrance = worker.routes.gateways.port(of: origin)?.entrance(for: original.host),
            check.authorities == entrance.clientAuthorities ?? entrance.invitedAuthorities
        {
            request.replace([], with: check.headers)
        }
        if !rule.isPlain {
            let state: RuleState = ruleState ?? RuleState()
            ruleState = state
            state.retry = rule.compiled.retry
            startTimeouts(of: rule.compiled, state)
            for case let filters? in [
                rule.compiled.filters, index.flatMap { rule.compiled.targets[$0].filters },
            ] {
                try apply(filters, candidate.match, state)
                if isFirst, isUntouched { startMirrors(of: filters, state) }
            }
        }
        try connect(to: index.flatMap { rule.compiled.targets[$0].backend.id })
    }

    func connect(to id: Int?) throws(Refusal) {
        guard let id, let backend = worker.routes.gateways.backends[id] else {
            // gRPC clients read 503 as UNAVAILABLE, which the specification asks for.
            let type: String? = original.http2Request.headers["content-type"]
            throw Refusal(
                type?.hasPrefix("application/grpc") == true ? 503 : 500,
                "the rule has no valid backend; see the status of its route")
        }
        if let pool = nextPool(of: backend, preferring: nil) { connect(pool, of: backend) }
    }

    private func apply(_ filters: RouteFilters, _ match: RouteMatch, _ state: RuleState)
        throws(Refusal)
    {
        state.responseHeaders += filters.responseHeaders
        if let cors = filters.cors {
            let parsed: HTTPClientRequest = original.http2Request
            addedHeaders = cors.responseHeaders(for: parsed)
            if CrossOriginFilter.isPreflight(parsed) { throw Refusal(204, "") }
        }
        if let redirect = filters.redirect {
            let target: String = redirect.target(original.target, path: original.path, match: match)
            var headers: [String: String] = [
                "location": redirect.location(host: original.host, target: target, from: origin)
            ]
            for field in state.responseHeaders.flatMap(\.added) where field.name != "content-type" {
                headers[field.name] = field.value
            }
            throw Refusal(redirect.status, "redirected", headers: headers)
        }
        for changes in filters.requestHeaders { request.apply(changes) }
        guard let rewrite = filters.rewrite else { return }
        let target: String = rewrite.target(original.target, path: original.path, match: match)
        if target != original.target { request.setTarget(target) }
        if let host = rewrite.hostname { request.apply(HeaderChanges(setHost: host)) }
    }

    private func startMirrors(of filters: RouteFilters, _ state: RuleState) {
        for wanted in filters.mirrors where Double.random(in: 0..<1) < wanted.share {
            guard let id = wanted.backend.id, !request.isUpgrade,
                let mirror = Mirror(request, to: id, as: identity, at: origin, on: worker)
            else { continue }
            mirror.namespace = namespace
            state.mirrors.append(mirror)
        }
    }

    private func startTimeouts(of rule: CompiledRoute.Rule, _ state: RuleState) {
        func timer(_ milliseconds: Int64?, mayRetry: Bool) -> Scheduled<Void>? {
            guard let milliseconds, milliseconds > 0 else { return nil }
            return worker.loop.assumeIsolated().scheduleTask(in: .milliseconds(milliseconds)) {
                if mayRetry, self.isConnected, self.retryByRule() { return }
                self.refuse(Refusal(504, "the backend did not answer within the rule's timeout"))
            }
        }
        state.hasTimeouts = rule.requestTimeout != nil || rule.backendTimeout != nil
        state.deadline = state.deadline ?? timer(rule.requestTimeout, mayRetry: false)
        state.backendDeadline?.cancel()
        state.backendDeadline = timer(rule.backendTimeout, mayRetry: true)
    }
}
