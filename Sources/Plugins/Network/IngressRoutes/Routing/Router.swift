package import Basics

/// The pattern `*.suffix` that matches a host.
func wildcard(covering host: String) -> String? {
    guard let dot = host.utf8.firstIndex(of: UInt8(ascii: ".")), dot != host.startIndex else {
        return nil
    }
    return "*" + host[dot...]
}

/// Values by host pattern: a name, `*.suffix` for one more label, or the empty string for all.
package struct HostTable<Value: Sendable>: Sendable {
    package var values: [String: Value] = [:]

    package init() {}

    /// Whether a pattern other than the one for all matches.
    func names(_ host: String) -> Bool {
        !values.isEmpty && !host.isEmpty
            && (values[host] != nil || wildcard(covering: host).flatMap { values[$0] } != nil)
    }

    /// The first result for the patterns that match `host`, most specific first.
    package func first<Found>(matching host: String, _ find: (Value) -> Found?) -> Found? {
        values[host].flatMap(find) ?? wildcard(covering: host).flatMap { values[$0] }.flatMap(find)
            ?? values[""].flatMap(find)
    }
}

/// Chooses the backend for a host and path. Pure.
package struct Router: Sendable {
    /// For redirects.
    package var tlsPort: Int?
    package var hosts: HostTable<HostRoutes> = HostTable()
    /// The keys of `hosts` that start with `*`.
    var wildcards: Set<String> = []
    /// The keys of `hosts` whose TLS connections are passed through.
    package var passthroughs: Set<String> = []
    var lastResort: Backend?
    /// For each host pattern, by namespace.
    var unserved: HostTable<[String: [UnservedGuard]]> = HostTable()
    /// By the host of their `auth-url`.
    var pins: [String: [AuthenticationPin]] = [:]
    /// Of all backends, by namespace.
    var endpoints: [String: Set<Endpoint>] = [:]

    package init() {}

    /// The backend for a lower-case host without port and a normalized path.
    package func route(host: String, path: Bytes, isSecure: Bool = false) throws(Refusal)
        -> Backend?
    {
        var steps: Int = IngressLimits.matchSteps
        let found: Backend? = hosts.first(matching: host) {
            $0.backend(for: path, isSecure: isSecure, steps: &steps)
        }
        guard steps >= 0 else { throw Self.tooLong }
        let chosen: Backend? =
            found ?? hosts.first(matching: host) { $0.defaultBackend } ?? lastResort
        guard !unserved.values.isEmpty, let chosen, chosen.redirect == nil,
            !chosen.answersChallenge(path)
        else { return chosen }
        return hasUnservedGuard(host: host, path: path) { $0 > chosen.specificity }
            ? .closed : chosen
    }

    /// Whether the request belongs to an unserved guard that is narrower than its rule.
    func hasUnservedGuard(host: String, path: Bytes, isNarrower: (Specificity) -> Bool) -> Bool {
        var steps: Int = IngressLimits.matchSteps
        let found: UnservedGuard? = unserved.first(matching: host) { guards in
            guards.values.joined().first {
                isNarrower($0.specificity) && ($0.covers(path, steps: &steps) || steps < 0)
            }
        }
        return found != nil
    }

    /// Whether the backend that was chosen for a host may answer as an authentication server.
    func mayAuthenticate(_ backend: Backend, host: String, _ subject: AuthenticationSubject) -> Bool
    {
        guard let rules = hosts.first(matching: host, { $0 }) else { return false }
        let excluded: [Bytes] = subject.excludedPaths(ruleNamesHost: hosts.values[host] != nil)
        var steps: Int = IngressLimits.matchSteps
        return rules.hasRule(for: backend, excluding: excluded, steps: &steps)
            || excluded.isEmpty && backend === rules.defaultBackend
    }

    func names(_ host: String) -> Bool {
        wildcards.isEmpty ? !host.isEmpty && hosts.values[host] != nil : hosts.names(host)
    }

    /// The backend that gets the TLS connections for a server name as they are.
    package func passthrough(for name: String) -> Backend? {
        passthroughs.isEmpty ? nil : hosts.first(matching: name) { $0 }?.passthrough
    }

    /// Whether some requests get a backend whatever their host is.
    package var servesAnyHost: Bool { lastResort != nil || hosts.values[""] != nil }

    private static var tooLong: Refusal {
        Refusal(414, "the path is too long for this host's rules")
    }

    func routes(to endpoint: Endpoint) -> Bool {
        endpoints.values.contains { $0.contains(endpoint) }
    }
}
