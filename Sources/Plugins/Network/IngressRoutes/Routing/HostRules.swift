import Basics
import Objects
import Reconciling

/// What annotations ask of a whole host, beyond the paths of their own Ingress. Pure.
///
/// Only the namespace of the host's oldest Ingress decides for other namespaces, so that a
/// newcomer can neither close a host nor take its connections.
struct HostRules {
    /// Those for paths and default backends, closed where a restriction would be lost.
    private(set) var claims: [HostRoutes.Claim]
    /// Answers the path `/`.
    private(set) var root: Backend?
    /// Answers what no path matches.
    private(set) var alias: Backend?
    /// Gets the host's TLS connections as they are.
    private(set) var passthrough: Backend?
    private(set) var warnings: [EventRecord] = []
    private let host: String
    private let keeper: String?
    private var warned: Set<ObjectIdentifier> = []

    /// - Parameter all: oldest first.
    init(host: String, claims all: [HostRoutes.Claim]) {
        self.host = host
        claims = all.filter { $0.role == .route }
        keeper = all.first { $0.role != .alias }?.owner.namespace
        for claim in all where claim.role == .alias {
            if alias == nil, claims.allSatisfy(\.backend.isChallenge) {
                alias = claim.backend
            } else {
                warn(claim, "from-to-www-redirect has no effect, because other rules name the host")
            }
        }
        close(for: all.filter { $0.role == .closure })
        chooseRoot()
        choosePassthrough()
    }

    private mutating func warn(
        _ claim: HostRoutes.Claim, _ text: String, as reason: String = "RuleConflict"
    ) {
        guard warned.insert(ObjectIdentifier(claim.owner)).inserted else { return }
        let message: String = "host \"\(host)\": \(text)"
        warnings.append(EventRecord(.warning, reason, message, about: claim.owner.identity))
    }

    private mutating func close(for closures: [HostRoutes.Claim]) {
        let causes = Dictionary(closures.map { ($0.owner.namespace, $0.owner) }) { old, _ in old }
        for (index, claim) in claims.enumerated() where !claim.backend.isChallenge {
            guard let cause = causes[claim.owner.namespace] ?? keeper.flatMap({ causes[$0] })
            else { continue }
            claims[index].backend = .closed
            if cause == claim.owner { continue }
            let name: String = "\(cause.namespace)/\(cause.identity.name)"
            warn(
                claim, "Ingress \(name) restricts the whole host; the route is closed",
                as: "Unsupported")
        }
    }

    private mutating func chooseRoot() {
        var chosen: RouteOwner?
        for claim in claims where claim.owner != chosen {
            guard let redirect = claim.backend.policy?.appRoot else { continue }
            if chosen == nil, claim.owner.namespace == keeper {
                (chosen, root) = (claim.owner, Backend(redirect, route: claim.backend.route))
            } else {
                warn(claim, "app-root has no effect beside an older Ingress")
            }
        }
    }

    private mutating func choosePassthrough() {
        let asking: [Int] = claims.indices.filter {
            claims[$0].backend.policy?.passesThrough == true
        }
        let roots: [Int] = asking.filter { (claims[$0].path?.text ?? "/") == "/" && !host.isEmpty }
        let first: HostRoutes.Claim? = roots.map { claims[$0] }.first {
            $0.owner.namespace == keeper
        }
        // The proxy does not see these requests, so it could not apply another rule's restriction.
        let hidesRestriction: Bool = claims.contains {
            $0.owner != first?.owner && $0.owner.namespace == keeper && $0.backend.restrictsAccess
        }
        if let first, !hidesRestriction {
            passthrough = first.backend
            for claim in claims where claim.owner != first.owner && !claim.backend.isChallenge {
                warn(claim, "this rule gets no HTTPS requests, because of ssl-passthrough")
            }
            return
        }
        for index in roots {
            warn(claims[index], "ssl-passthrough would bypass other rules; the route is closed")
            claims[index].backend = .closed
        }
        // ingress-nginx ends TLS itself for these too.
        for index in asking {
            warn(
                claims[index], "ssl-passthrough has no effect without a host and the path /",
                as: "Unsupported")
        }
    }
}
