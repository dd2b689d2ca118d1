import Basics
public import Documents
public import Identity
import Kinds
public import ObjectCache
public import Objects
public import Tokens
import Views

/// The authentication and authorization of one API server, and the review APIs that expose them.
public struct AccessControl: Sendable {
    /// Recognizes bearer tokens other than those of ServiceAccounts; nil for an unknown token.
    public typealias Authenticator = @Sendable (_ token: String) async -> UserInfo?

    public static let reviewKinds: Set<ResourceKind> = [
        .tokenReview, .selfSubjectReview, .subjectAccessReview, .selfSubjectAccessReview,
        .localSubjectAccessReview, .selfSubjectRulesReview,
    ]

    public let authorizer: ClusterAuthorizer
    public let tokens: TokenService
    private let authenticators: [Authenticator]
    private let external: (any ExternalAccess)?

    public init(
        cache: ObjectCache, tokenKey: TokenKey, tokenTrust: TokenTrust = TokenTrust(),
        authenticators: [Authenticator] = [], external: (any ExternalAccess)? = nil
    ) {
        self.external = external
        self.authenticators =
            [{ await BootstrapToken.authenticate($0, cache: cache, now: .now()) }] + authenticators
        authorizer = ClusterAuthorizer(cache: cache, external: external)
        tokens = TokenService(key: tokenKey, trust: tokenTrust, cache: cache)
    }

    /// The user of a bearer token. Throws 401 with the cause.
    public func authenticate(token: String) async throws(APIError) -> UserInfo {
        try await authenticate(token, audiences: tokens.trust.issuers).user
    }

    /// Throws 401 with the cause if an open request must end, whose token was valid at its start.
    ///
    /// With `outlivesExpiry`, the mere expiry of a ServiceAccount's or an identity provider's token
    /// is no cause.
    public func confirm(token: String, outlivesExpiry: Bool) async throws(APIError) {
        guard !tokens.isOwn(token) else {
            _ = try await tokens.authenticate(token, now: .now(), allowsExpired: outlivesExpiry)
            return
        }
        func isExcused() -> Bool { outlivesExpiry && external?.hasMerelyExpired(token) == true }
        if isExcused() { return }
        do { _ = try await authenticate(token: token) } catch {
            guard error.code == 401 else { throw error }
            // It may have expired during the check.
            if isExcused() { return }
            throw APIError(
                code: 401, reason: "Unauthorized",
                message: "Unauthorized: the token or sign-in is no longer accepted")
        }
    }

    private func authenticate(
        _ token: String, audiences: [String]
    ) async throws(APIError) -> (user: UserInfo, audiences: [String]) {
        do {
            return try await tokens.authenticate(token, audiences: audiences, now: .now())
        } catch {
            let own: [String] = audiences.filter(tokens.trust.issuers.contains)
            for authenticator in authenticators where !own.isEmpty {
                if let user = await authenticator(token) { return (user, own) }
            }
            // A token of this cluster is never shown to another party.
            guard let external, !tokens.isOwn(token),
                let found = try await external.authenticate(token, audiences: audiences)
            else { throw error }
            return found
        }
    }

    /// Answers a create of one of `reviewKinds` with the same object and its status.
    public func review(
        _ kind: ResourceKind, _ body: JSON, namespace: String, by user: UserInfo
    ) async throws(APIError) -> JSON {
        var json: JSON = body
        if kind.isNamespaced {
            var review = AuthorizationV1.SubjectAccessReview(json)
            guard ["", namespace].contains(review.metadata.namespace),
                review.spec.resourceAttributes.namespace == namespace
            else {
                throw .badRequest("the review must be about a resource in namespace \(namespace)")
            }
            review.metadata.namespace = namespace
            json = review.json
        }
        let errors: [FieldError] = Strategy.validate(kind, json)
        guard errors.isEmpty else { throw .invalid(kind, "", errors) }
        switch kind {
        case .selfSubjectReview: json["status"] = ["userInfo": user.json]
        case .tokenReview: json["status"] = try await tokenStatus(json)
        case .selfSubjectRulesReview: json["status"] = try await rulesStatus(json, user)
        default:
            let spec = AuthorizationV1.SubjectAccessReview(json).spec
            var named = UserInfo(name: spec.user, groups: spec.groups)
            named.uid = spec.uid
            for member in spec.extra {
                named.extra[member.key] = member.value.elements.compactMap(\.stringValue)
            }
            json["status"] = try await accessStatus(
                spec, kind == .selfSubjectAccessReview ? user : named)
        }
        return json
    }

    private func tokenStatus(_ json: JSON) async throws(APIError) -> JSON {
        let spec: AuthenticationV1.TokenReviewSpec = AuthenticationV1.TokenReview(json).spec
        var status = AuthenticationV1.TokenReviewStatus()
        do {
            let audiences: [String] = spec.audiences.isEmpty ? tokens.trust.issuers : spec.audiences
            let result = try await authenticate(spec.token, audiences: audiences)
            status.authenticated = true
            status.user = AuthenticationV1.UserInfo(result.user.json)
            status.audiences = result.audiences
        } catch {
            guard error.code == 401 else { throw error }
            status.user = AuthenticationV1.UserInfo()
            status.error = error.message
        }
        return status.json
    }

    private func accessStatus(
        _ spec: AuthorizationV1.SubjectAccessReviewSpec, _ user: UserInfo
    ) async throws(APIError) -> JSON {
        var request = AccessRequest(
            verb: spec.nonResourceAttributes.verb, path: spec.nonResourceAttributes.path)
        if let given = spec.resourceAttributes.ifPresent {
            request = AccessRequest(
                verb: given.verb, group: given.group, resource: given.resource,
                subresource: given.subresource, namespace: given.namespace, name: given.name)
            request.version = given.version
            request.select(Self.selector(given.fieldSelector))
        }
        let decision: AccessDecision = try await authorizer.decide(user, request)
        var status: JSON = ["allowed": .bool(decision.verdict == .allow)]
        if decision.verdict == .deny { status["denied"] = true }
        if !decision.reason.isEmpty { status["reason"] = .string(decision.reason) }
        status["evaluationError"] = decision.failure.map(JSON.string)
        return status
    }

    /// The equalities in a review's `fieldSelector`. Leaving others out only widens the question.
    private static func selector(_ given: AuthorizationV1.FieldSelectorAttributes) -> FieldSelector
    {
        if let text = given.rawSelector.ifPresent {
            return (try? FieldSelector(parsing: text)) ?? FieldSelector()
        }
        var selector = FieldSelector()
        for term in given.requirements where term.operator == "In" && term.values.count == 1 {
            selector.requirements.append(
                .init(field: term.key, isEqual: true, value: term.values[0]))
        }
        return selector
    }

    private func rulesStatus(_ json: JSON, _ user: UserInfo) async throws(APIError) -> JSON {
        let spec = AuthorizationV1.SelfSubjectRulesReview(json).spec
        guard let namespace = spec.namespace.ifPresent else {
            throw .badRequest("spec.namespace is required")
        }
        let policy: RBACPolicy = try await authorizer.policy(.current)
        let resources = policy.rules(of: user, in: namespace).filter { $0.paths.isEmpty }
        let paths = policy.rules(of: user, in: "").filter { !$0.paths.isEmpty }
        let isIncomplete: Bool = authorizer.steps.contains {
            if case .external = $0 { true } else { false }
        }
        return [
            "resourceRules": .array(resources.map(\.json)),
            "nonResourceRules": .array(paths.map(\.json)), "incomplete": .bool(isIncomplete),
        ]
    }
}
