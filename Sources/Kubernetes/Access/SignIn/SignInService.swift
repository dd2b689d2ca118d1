package import Basics
import Documents
import HTTP
public import Identity
package import Logging
public import Objects
import WebTokens

/// The identity providers and webhooks of one API server. See docs/reference/access.md.
public final class SignInService: ExternalAccess {
    private struct State {
        var authentication: AuthenticationRules = AuthenticationRules()
        var authorizers: [AuthorizerStep] = AuthorizerStep.standard
        /// What each file held when it was last tried, by flag.
        var contents: [String: Bytes] = [:]
    }

    private static let fileFlags: [String] = ["authentication-config", "authorization-config"]
    private static let verifiedMilliseconds: UInt64 = 10_000
    private static let tokenBytesMax: Int = 64 * 1024

    let flags: SignInFlags
    let log: Logger
    private let ownIssuer: String
    private let algorithms: [String]
    private let anonymousFlag: Bool?
    private let webhook: TokenWebhook?
    private let state: Locked<State> = Locked(State())

    /// Reads the files, and calls nobody. `ownIssuer` is that of ServiceAccount tokens.
    package init(_ flags: SignInFlags, ownIssuer: String, log: Logger) throws(ConfigurationError) {
        try flags.check()
        self.flags = flags
        self.ownIssuer = ownIssuer
        self.log = Logger(lines: ThrottledLog(log).line)
        let named: [String] = flags.list("oidc-signing-algs")
        guard named.allSatisfy(PublishedKey.algorithms.contains) else {
            let all: String = PublishedKey.algorithms.joined(separator: ", ")
            throw flags["oidc-signing-algs"].fault("may name \(all)")
        }
        algorithms =
            !flags["oidc-issuer-url"].exists
            ? PublishedKey.algorithms : named.isEmpty ? ["RS256"] : named
        let anonymous: Setting = flags["anonymous-auth"]
        anonymousFlag = anonymous.exists ? try anonymous.choice("true", "false") == "true" : nil
        let prefix: String = "authentication-token-webhook-"
        if let path = flags.values[prefix + "config-file"] {
            webhook = TokenWebhook(
                server: try RemoteServer(kubeconfig: path),
                version: try flags.version(prefix + "version"),
                cacheMilliseconds: try flags[prefix + "cache-ttl"].milliseconds() ?? 120_000,
                ownAudience: ownIssuer)
        } else {
            webhook = nil
        }
        try install(Setting(flags.authentication()), as: Self.fileFlags[0], from: "--oidc-*")
        try install(
            Setting(flags.authorization()), as: Self.fileFlags[1], from: "--authorization-mode")
        for flag in Self.fileFlags { _ = try load(flag) }
        try checkDashboardFlags()
    }

    /// Follows changes of the configuration files and of the providers' keys, until cancelled. An
    /// invalid file leaves the previous configuration in use.
    package func run() async {
        var round: Int = 0
        repeat {
            for flag in Self.fileFlags {
                do {
                    if try load(flag) { log.info("reloaded --\(flag)") }
                } catch {
                    log.warning("the previous configuration stays in use: \(error)")
                }
            }
            for provider in authentication.issuers.map(\.provider)
            where round % 30 == 0 || provider.published == nil && round % 5 == 0 {
                provider.refresh()
            }
            round += 1
        } while (try? await Task.sleep(for: .seconds(2))) != nil
    }

    /// Asks every provider for its keys now, and describes each one that does not give them.
    package func providerProblems(withinSeconds seconds: Int = 5) async -> [String] {
        let providers: [Provider] = authentication.issuers.map(\.provider)
        for provider in providers { provider.refresh() }
        // A fetch is shared with the requests that wait for it, so it cannot be cancelled.
        for _ in 0..<(seconds * 20) where providers.contains(where: \.isFetching) {
            try? await Task.sleep(for: .milliseconds(50))
        }
        return providers.compactMap { provider in
            let silence: String? = provider.isFetching ? "no answer in \(seconds) seconds" : nil
            guard let cause: String = provider.failure ?? silence else { return nil }
            return "cannot read the keys of OIDC provider \(provider.address.issuer): "
                + cause.prefix(400)
        }
    }

    /// Returns whether the file has changed. Each faulty content is reported once.
    private func load(_ flag: String) throws(ConfigurationError) -> Bool {
        guard let path = flags.values[flag] else { return false }
        let read: Result<Bytes, ConfigurationError> = Result { () throws(ConfigurationError) in
            try Setting.read(path)
        }
        let content: Bytes = (try? read.get()) ?? []
        guard state.withLock({ $0.contents.updateValue(content, forKey: flag) }) != content else {
            return false
        }
        let file: Setting
        do { file = try Setting(parsing: read.get()) } catch {
            throw ConfigurationError("--\(flag) \(path): \(error)")
        }
        try install(file, as: flag, from: "--\(flag) \(path)")
        return true
    }

    private func install(_ file: Setting, as flag: String, from source: String)
        throws(ConfigurationError)
    {
        do throws(ConfigurationError) {
            guard flag == Self.fileFlags[0] else {
                let steps: [AuthorizerStep] = try AccessWebhook.chain(file, log: log)
                return state.withLock { $0.authorizers = steps }
            }
            let rules = try AuthenticationRules(
                file, after: authentication, ownIssuer: ownIssuer, log: log)
            guard rules.allowsAnonymous == nil || anonymousFlag == nil else {
                throw ConfigurationError("anonymous cannot be combined with --anonymous-auth")
            }
            state.withLock { $0.authentication = rules }
        } catch {
            throw ConfigurationError("\(source): \(error)")
        }
    }

    var authentication: AuthenticationRules { state.withLock { $0.authentication } }

    // MARK: ExternalAccess

    public var authorizers: [AuthorizerStep] { state.withLock { $0.authorizers } }

    public func allowsAnonymous(path: String) -> Bool {
        let rules: AuthenticationRules = authentication
        // As in kube-apiserver: together they would open the cluster to everybody.
        if flags.list("authorization-mode").contains("AlwaysAllow") { return false }
        return rules.allowsAnonymous ?? anonymousFlag ?? true
            && (rules.anonymousPaths.isEmpty || rules.anonymousPaths.contains(path))
    }

    public func authenticate(_ token: String, audiences: [String]) async throws(APIError) -> (
        user: UserInfo, audiences: [String]
    )? {
        guard token.utf8.count <= Self.tokenBytesMax else { return nil }
        var failure: SignInFailure?
        if audiences.contains(ownIssuer) {
            do {
                if let user = try await user(ofIDToken: token) { return (user, [ownIssuer]) }
            } catch {
                failure = error
            }
        }
        do {
            if let found = try await webhook?.review(token, audiences: audiences) {
                return (Self.authenticated(found.user), found.audiences)
            }
        } catch {
            log.warning("authentication webhook: \(error)")
            failure = failure ?? SignInFailure("cannot be checked: the webhook failed")
        }
        if failure == nil, webhook != nil || !authentication.issuers.isEmpty {
            failure = SignInFailure("is not from this cluster or one of its identity providers")
        }
        if let failure { throw Self.unauthorized("the token \(failure)") }
        return nil
    }

    public func hasMerelyExpired(_ token: String) -> Bool {
        guard let claims: JSON = WebToken(token)?.claims,
            let expiry: Double = claims["exp"]?.doubleValue,
            expiry <= Double(WallTime.now().seconds)
        else { return false }
        return webhook != nil || authentication.issuer(ofClaims: claims) != nil
    }

    /// Nil unless the token names a configured issuer.
    func user(ofIDToken text: String) async throws(SignInFailure) -> UserInfo? {
        let rules: AuthenticationRules = authentication
        if rules.issuers.isEmpty { return nil }
        let bytes = Bytes(text.utf8)
        if let known = rules.verified.answer(to: bytes),
            Double(WallTime.now().seconds) < known.expiry
        {
            return known.user
        }
        guard let token = WebToken(text), let issuer = rules.issuer(ofClaims: token.claims)
        else { return nil }
        guard algorithms.contains(token.algorithm), token.header["crit"] == nil else {
            throw SignInFailure("is not signed with an accepted algorithm")
        }
        try await issuer.provider.verify(token)
        let user: UserInfo = Self.authenticated(
            try issuer.rules.user(of: token.claims, now: .now()))
        rules.verified.keep(
            (user, token.claims["exp"]?.doubleValue ?? 0), to: bytes,
            milliseconds: Self.verifiedMilliseconds)
        return user
    }

    static func unauthorized(_ cause: String) -> APIError {
        APIError(code: 401, reason: "Unauthorized", message: "Unauthorized: " + cause)
    }

    private static func authenticated(_ given: UserInfo) -> UserInfo {
        var user: UserInfo = given
        let implied: Set<String> = [UserInfo.authenticatedGroup, UserInfo.unauthenticatedGroup]
        if user.name != UserInfo.anonymous.name, implied.isDisjoint(with: user.groups) {
            user.groups.append(UserInfo.authenticatedGroup)
        }
        return user
    }
}
