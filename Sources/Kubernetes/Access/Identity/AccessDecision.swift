public import Objects

/// What one authorizer, or the whole chain, says about a request.
public struct AccessDecision: Sendable, Equatable {
    public enum Verdict: Sendable {
        case allow
        /// No later authorizer is asked.
        case deny
        case noOpinion
    }

    public var verdict: Verdict
    public var reason: String
    /// Why an authorizer could not decide.
    public var failure: String?

    public init(_ verdict: Verdict, reason: String = "", failure: String? = nil) {
        self.verdict = verdict
        self.reason = reason
        self.failure = failure
    }

    /// Allows for this reason, and has no opinion without one.
    public init(allowing reason: String?) {
        self.init(reason == nil ? .noOpinion : .allow, reason: reason ?? "")
    }

    /// Whether the request is allowed. Throws 500 if a failed authorizer might have allowed it.
    public func isAllowed() throws(APIError) -> Bool {
        if verdict != .allow, let failure { throw .internalError(failure) }
        return verdict == .allow
    }
}

/// One link of the authorizer chain. The first that allows or denies decides.
public enum AuthorizerStep: Sendable {
    case node
    case rbac
    case external(@Sendable (UserInfo, AccessRequest) async -> AccessDecision)

    public static let standard: [AuthorizerStep] = [.node, .rbac]
}

/// Authentication and authorization by parties outside the cluster. It may change at any time.
public protocol ExternalAccess: Sendable {
    var authorizers: [AuthorizerStep] { get }

    /// Whether a request without credentials may go on to authorization.
    func allowsAnonymous(path: String) -> Bool

    /// The user of a token and those of `audiences` that it is for. Nil for a token that no party
    /// knows; throws 401 with the cause for one that a party rejects.
    func authenticate(_ token: String, audiences: [String]) async throws(APIError) -> (
        user: UserInfo, audiences: [String]
    )?

    /// Whether a token that `authenticate` once accepted has reached its own expiry time, while the
    /// party that vouched for it is still configured. It does not verify the token.
    func hasMerelyExpired(_ token: String) -> Bool
}
