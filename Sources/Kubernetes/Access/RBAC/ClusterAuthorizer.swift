import Basics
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
    private struct Compiled: Sendable {
        let version: UInt64
        let policy: RBACPolicy
    }

    private let cache: ObjectCache
    private let compiled = Locked<Compiled?>(nil)
    private let external: (any ExternalAccess)?

    public init(cache: ObjectCache, external: (any ExternalAccess)? = nil) {
        self.cache = cache
        self.external = external
    }

    var steps: [AuthorizerStep] { external?.authorizers ?? AuthorizerStep.standard }

    public func allows(_ user: UserInfo, _ request: AccessRequest) async throws(APIError) -> Bool {
        try await decide(user, request).isAllowed()
    }

    /// The verdict of the first authorizer that has one. Masters and health checks need none.
    public func decide(_ user: UserInfo, _ request: AccessRequest) async throws(APIError)
        -> AccessDecision
    {
        if user.isMaster { return AccessDecision(allowing: "member of system:masters") }
        if Self.isPublic(request) { return AccessDecision(allowing: "public path") }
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
        guard let known: Compiled = compiled.withLock({ $0 }), known.version == rolesVersion,
            known.policy.allows(user, onAnyName: request)
        else { return nil }
        return known.version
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
        do throws(StoreError) {
            if freshness != .cached { try await cache.synchronize(RBACPolicy.kinds, freshness) }
            let version: UInt64? = cache.version(of: RBACPolicy.kinds)
            if let known = compiled.withLock({ $0 }), known.version == version {
                return known.policy
            }
            var objects: [Object] = []
            for kind in RBACPolicy.kinds {
                objects += try await cache.list(ObjectSelector(kind)).objects.compactMap {
                    $0.object
                }
            }
            let policy = RBACPolicy(objects)
            if let version { compiled.withLock { $0 = Compiled(version: version, policy: policy) } }
            return policy
        } catch {
            throw APIError(error)
        }
    }

    /// Health checks must answer while the store does not.
    private static func isPublic(_ request: AccessRequest) -> Bool {
        guard let path = request.path, request.verb == "get" || request.verb == "head" else {
            return false
        }
        let probes: [String] = ["/healthz/", "/livez/", "/readyz/"]
        return path == "/version" || probes.contains { (path + "/").hasPrefix($0) }
    }
}
