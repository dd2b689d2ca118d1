package import Basics
import Objects
import Reconciling

import struct Streams.ServerURL

/// The rules that all namespaces have for one host pattern, in the order of their precedence.
///
/// Once an Ingress for the host has an annotation of ingress-nginx, paths match as they do there,
/// because an access rule protects only the requests that reach it.
package final class HostRoutes: Sendable {
    package struct Claim {
        enum Role {
            case route
            /// The host redirects to its twin with or without `www.`.
            case alias
            /// A restriction of the whole host cannot be honoured.
            case closure
        }

        let owner: RouteOwner
        /// Nil for a default backend.
        let path: CompiledIngress.Path?
        package var backend: Backend
        var role: Role = .route
    }

    /// Among equally long paths, the first kind wins.
    private enum Match: Comparable {
        case exact
        /// A `Prefix` path as a whole.
        case segments
        case prefix
        /// A path without its final slash, which nginx redirects to the rule.
        case directory
        case pattern
    }

    private struct Key: Hashable {
        let match: Match
        let path: Bytes
    }

    private struct Location {
        let key: Key
        let backend: Backend
        var pattern: PathPattern?
    }

    let defaultBackend: Backend?
    let warnings: [EventRecord]
    /// The Ingresses with a rule for this host that refuses all requests.
    let closedOwners: [RouteOwner]
    /// The `auth-url` of each rule that has one.
    package let authenticationServers: [(RouteOwner, ForwardAuthentication.Server)]
    let passthrough: Backend?
    private let root: Backend?
    private let alias: Backend?
    private let locations: [Location]
    /// The rules that serve a location in the one scheme that its own rule does not take.
    private let twins: [Key: Backend]

    /// - Parameter all: oldest first.
    init(host: String, claims all: [Claim]) {
        let rules = HostRules(host: host, claims: all)
        let claims: [Claim] = rules.claims
        (passthrough, root, alias) = (rules.passthrough, rules.root, rules.alias)
        var twins: [Key: Backend] = [:]
        let followsNginx: Bool = claims.contains { $0.owner.usesNginxAnnotations }
        let usesPatterns: Bool = claims.contains { $0.path?.asksForPatterns == true }
        closedOwners = claims.filter {
            $0.backend.isClosed || $0.backend.policy?.isClosed == true
                || usesPatterns && $0.path?.pattern.problem != nil
        }.map(\.owner)
        authenticationServers = claims.compactMap { claim in
            claim.backend.policy?.authentication.map { (claim.owner, $0.server) }
        }
        let exactTexts: Set<String> =
            usesPatterns
            ? Set(claims.compactMap { $0.path?.kind == .exact ? $0.path?.text : nil }) : []
        var taken: [Key: Backend] = [:]
        var locations: [Location] = []
        var warnings: [EventRecord] = rules.warnings
        var counts: [ObjectIdentifier: Int] = [:]
        var defaultBackend: Backend?
        for claim in claims {
            func warn(_ reason: String, _ message: String) {
                counts[ObjectIdentifier(claim.owner), default: 0] += 1
                if counts[ObjectIdentifier(claim.owner), default: 0]
                    > IngressLimits.warningsPerIngress
                {
                    return
                }
                warnings.append(EventRecord(.warning, reason, message, about: claim.owner.identity))
            }
            guard let path = claim.path else {
                defaultBackend = defaultBackend ?? claim.backend
                if defaultBackend?.isAlike(claim.backend) == true { continue }
                let name: String = host.isEmpty ? "all hosts" : host
                warn("RuleConflict", "an older Ingress sets the default backend for \(name)")
                continue
            }
            var wanted: [Location] = []
            if usesPatterns {
                wanted = [Self.location(ofPattern: path, claim.backend, exactTexts)]
                if let problem = path.pattern.problem {
                    warn(
                        "Unsupported",
                        "path \(path.text) \(problem); paths that start with "
                            + "\"\(path.pattern.startText)\" are closed")
                }
            } else {
                let wider: [Key] =
                    path.isTextPrefix ? [Key(match: .prefix, path: path.normalized)] : []
                wanted = (Self.keys(path, followsNginx) + wider).map {
                    Location(key: $0, backend: claim.backend)
                }
            }
            if let key = wanted.first?.key, let older = taken[key] {
                if let scheme = older.policy?.schemes.soleScheme, twins[key] == nil,
                    claim.backend.policy?.schemes.soleScheme == !scheme,
                    claim.owner.namespace == older.route.namespace
                {
                    for location in wanted { twins[location.key] = location.backend }
                } else if !older.isAlike(claim.backend) {
                    warn("RuleConflict", "an older rule already routes \"\(host)\(path.text)\"")
                }
            }
            for location in wanted where taken[location.key] == nil {
                taken[location.key] = claim.backend
                locations.append(location)
            }
        }
        self.locations = locations.sorted { Self.precedes($0.key, $1.key) }
        self.defaultBackend = defaultBackend
        self.warnings = warnings
        self.twins = twins
    }

    /// The first key is the one by which rules conflict.
    private static func keys(_ path: CompiledIngress.Path, _ followsNginx: Bool) -> [Key] {
        let whole: Bytes = path.normalized
        if path.kind == .exact || path.kind == .implementationSpecific && followsNginx {
            let key = Key(match: path.kind == .exact ? .exact : .prefix, path: whole)
            guard followsNginx, whole.last == .slash else { return [key] }
            return [key, Key(match: .directory, path: whole.dropLast())]
        }
        let bare: Bytes = path.withoutSlash
        return [Key(match: .prefix, path: bare + [.slash]), Key(match: .segments, path: bare)]
    }

    private static func location(
        ofPattern path: CompiledIngress.Path, _ backend: Backend, _ exactTexts: Set<String>
    ) -> Location {
        var (text, pattern) = (path.text, path.pattern)
        // Beside an `Exact` rule for the same path, a `Prefix` rule gets only what lies below it.
        if path.kind == .prefix, pattern.isPlainText, text.last != "/", exactTexts.contains(text),
            !path.asksForPatterns
        {
            text += "/"
            pattern = PathPattern(text)
        }
        return Location(
            key: Key(match: .pattern, path: Bytes(text.utf8)),
            backend: pattern.problem == nil ? backend : .closed, pattern: pattern)
    }

    private static func precedes(_ one: Key, _ other: Key) -> Bool {
        if one.path.count != other.path.count { return one.path.count > other.path.count }
        if one.match != other.match { return one.match < other.match }
        return other.path.lexicographicallyPrecedes(one.path)
    }

    /// Takes the work from `steps`. The result means nothing once they are negative.
    package func backend(for path: Bytes, isSecure: Bool = false, steps: inout Int) -> Backend? {
        if let root, path.count == 1 { return root }
        for index in locations.indices {
            guard matches(path, at: index, steps: &steps) else { continue }
            if !twins.isEmpty, let twin = twins[locations[index].key],
                twin.policy?.schemes.soleScheme == isSecure
            {
                return twin
            }
            return locations[index].backend
        }
        return alias
    }

    /// Also true if the comparison uses up `steps`.
    @inline(__always)
    private func matches(_ path: Bytes, at index: Int, steps: inout Int) -> Bool {
        if let pattern = locations[index].pattern {
            return pattern.matches(
                path, isBroad: locations[index].backend.restrictsAccess, steps: &steps) || steps < 0
        }
        let length: Int = locations[index].key.path.count
        guard length == path.count || length < path.count && locations[index].key.match == .prefix
        else { return false }
        steps -= length
        return path.starts(with: locations[index].key.path) || steps < 0
    }

    // MARK: Authentication servers

    package func isGuarded(by rule: ForwardAuthentication) -> Bool {
        locations.contains { $0.backend.policy?.authentication === rule }
            || twins.values.contains { $0.policy?.authentication === rule }
    }

    /// Whether the backend belongs to a path of this host that matches none of `excluded`.
    func hasRule(for backend: Backend, excluding excluded: [Bytes], steps: inout Int) -> Bool {
        let own: [Int] = locations.indices.filter {
            locations[$0].backend === backend
                || !twins.isEmpty && twins[locations[$0].key] === backend
        }
        for index in own {
            for path in excluded where matches(path, at: index, steps: &steps) { return false }
        }
        return !own.isEmpty
    }

    /// For the Ingresses whose `auth-url` is on this host, where no rule may answer it. All of them
    /// together get the steps of one request.
    func authenticationWarnings(host: String, claims: [Claim]) -> [EventRecord] {
        var steps: Int = IngressLimits.matchSteps
        var warnings: [ObjectIdentifier: EventRecord] = [:]
        for claim in claims where steps >= 0 {
            guard let server = claim.backend.policy?.authentication?.server,
                server.url?.authority ?? host == host, !server.path.contains(UInt8(ascii: "$"))
            else { continue }
            steps -= 2 * locations.count
            let subject: AuthenticationSubject = .sameHost(path: claim.path?.normalized ?? [.slash])
            let found: Backend? = backend(
                for: server.path, isSecure: server.isSecure == true, steps: &steps)
            let excluded: [Bytes] = subject.excludedPaths(ruleNamesHost: true)
            // A name without a rule is looked up, and may lead to another proxy.
            let isAnswered: Bool =
                found.map { hasRule(for: $0, excluding: excluded, steps: &steps) }
                ?? (server.url != nil)
            if isAnswered || steps < 0 { continue }
            let path = String(decoding: server.path, as: UTF8.self)
            warnings[ObjectIdentifier(claim.owner)] = EventRecord(
                .warning, "BackendNotFound",
                "auth-url needs a rule of its own for \"\(host)\(path)\", because a rule for the"
                    + " whole site may not answer it; the route is closed",
                about: claim.owner.identity)
        }
        return Array(warnings.values)
    }
}

extension CompiledIngress.Path {
    /// A prefix without its trailing slash, so that the root is empty.
    var withoutSlash: Bytes {
        kind != .exact && normalized.last == .slash ? normalized.dropLast() : normalized
    }
}
