public import Identity
public import ObjectCache
public import Objects
import Pipeline
import Store

/// Runs the authorizer chain: by default the rules for nodes, then RBAC from the object cache.
///
/// An allowed request reads only memory. Before a refusal the cache catches up with the store,
/// so that a permission works as soon as its binding is created.
public final class ClusterAuthorizer: Authorizer {
    private let cache: ObjectCache
    private let roles: CacheProjection<RBACPolicy>
    private let external: (any ExternalAccess)?

    public init(cache: ObjectCache, external: (any ExternalAccess)? = nil) {
        self.cache = cache
        self.external = external
        roles = CacheProjection(cache, kinds: RBACPolicy.kinds, empty: RBACPolicy()) {
            policy, changes in
            for change in changes {
                policy.replace(change.old?.transientObject, with: change.new?.transientObject)
            }
        }
    }

    var steps: [AuthorizerStep] { external?.authorizers ?? AuthorizerStep.standard }

    public func allows(_ user: UserInfo, _ request: AccessRequest) async throws(APIError) -> Bool {
        try await decide(user, request).isAllowed()
    }

    /// Why `decide` would allow the request, if memory alone tells. Nil is no refusal.
    public func cachedReason(_ user: UserInfo, _ request: AccessRequest) -> String? {
        if user.isMaster { return "member of system:masters" }
        if Self.isPublic(request) { return "public path" }
        for step in steps {
            switch step {
            case .node: if user.nodeName != nil { return nil }
            case .rbac: return roles.cached?.reason(allowing: user, request)
            case .external: return nil
            }
        }
        return nil
    }

    /// The verdict of the first authorizer that has one. Masters and health checks need none.
    public func decide(_ user: UserInfo, _ request: AccessRequest) async throws(APIError)
        -> AccessDecision
    {
        if let reason = cachedReason(user, request) { return AccessDecision(allowing: reason) }
        var undecided = AccessDecision(.noOpinion)
        for step in steps {
            let decision: AccessDecision
            switch step {
            case .node: decision = AccessDecision(allowing: try await nodeReason(user, request))
            case .rbac: decision = AccessDecision(allowing: try await roleReason(user, request))
            case .external(let ask): decision = await ask(user, request)
            }
            if decision.verdict != .noOpinion { return decision }
            if undecided.reason.isEmpty { undecided.reason = decision.reason }
            undecided.failure = undecided.failure ?? decision.failure
        }
        return undecided
    }

    /// Changes whenever a role or binding does. Nil unless what roles allow is final, because no
    /// authorizer before them can deny.
    public var rolesVersion: UInt64? {
        for step in steps {
            switch step {
            case .node: continue
            case .rbac: return cache.version(of: RBACPolicy.kinds)
            case .external: return nil
            }
        }
        return nil
    }

    /// The `rolesVersion` during which the nameless request is allowed with any name. Nil unless
    /// the cached roles allow it, without a read of the store or a webhook's answer.
    public func rolesVersion(allowing user: UserInfo, onAnyName request: AccessRequest) -> UInt64? {
        let version: UInt64? = rolesVersion
        return roles.cached?.allows(user, onAnyName: request) == true ? version : nil
    }

    /// Why the Node authorizer allows the request; nil if it does not.
    private func nodeReason(_ user: UserInfo, _ request: AccessRequest) async throws(APIError)
        -> String?
    {
        guard let node = user.nodeName else { return nil }
        do {
            let isAllowed: Bool = try await NodeAuthorizer(node: node, cache: cache).allows(request)
            return isAllowed ? "the node needs it for itself or its pods" : nil
        } catch {
            throw APIError(error)
        }
    }

    private func roleReason(_ user: UserInfo, _ request: AccessRequest) async throws(APIError)
        -> String?
    {
        if let reason = try await policy(.cached).reason(allowing: user, request) { return reason }
        // Anonymous requests must not be able to load the store.
        if user == .anonymous { return nil }
        return try await policy(.current).reason(allowing: user, request)
    }

    /// For callers that cannot wait. It decides by the roles as they are now, and by nothing else.
    public func snapshot() async throws(APIError) -> @Sendable (UserInfo, AccessRequest) -> String?
    {
        let roles: RBACPolicy = try await policy(.cached)
        return { $0.isMaster ? "member of system:masters" : roles.reason(allowing: $0, $1) }
    }

    func policy(_ freshness: ObjectCache.Freshness) async throws(APIError) -> RBACPolicy {
        do { return try await roles.value(freshness) } catch { throw APIError(error) }
    }

    private static let probes: [String] = ["/healthz/", "/livez/", "/readyz/"]

    /// Health checks must answer while the store does not.
    private static func isPublic(_ request: AccessRequest) -> Bool {
        guard let path = request.path, request.verb == "get" || request.verb == "head" else {
            return false
        }
        return path == "/version"
            || probes.contains { path.hasPrefix($0) || path.utf8.elementsEqual($0.utf8.dropLast()) }
    }
}
