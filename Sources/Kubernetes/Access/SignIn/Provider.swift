import Basics
import Documents
import Logging
import WebTokens

/// An OpenID Connect provider: its endpoints and its current keys.
///
/// What it last published stays in use while it cannot be reached.
final class Provider: Sendable {
    struct Address: Equatable {
        let issuer: String
        let discoveryURL: String
        let authorityPEM: String?
    }

    struct Published {
        let keys: [PublishedKey]
        let authorizationURL: String?
        let tokenServer: RemoteServer?
        /// Whether the token endpoint wants a client's secret in the form.
        let takesSecretInForm: Bool
    }

    private struct State {
        var published: Published?
        var fetch: Task<Void, Never>?
        var lastFetch: MonotonicTime?
        var failure: String?
    }

    /// Tokens with made-up key IDs must not become a flood of calls.
    private static let fetchIntervalMilliseconds: UInt64 = 1_000

    let address: Address
    private let log: Logger
    private let state: Locked<State> = Locked(State())

    init(_ address: Address, log: Logger) {
        self.address = address
        self.log = log
    }

    var published: Published? { state.withLock { $0.published } }
    /// Why the latest fetch that has ended gave no keys.
    var failure: String? { state.withLock { $0.failure } }
    var isFetching: Bool { state.withLock { $0.fetch != nil } }

    /// Asks the provider again if no known key fits, because it may have begun to use a new one.
    func verify(_ token: WebToken) async throws(SignInFailure) {
        let known: [PublishedKey] = published?.keys ?? []
        if known.contains(where: { $0.hasSigned(token) }) { return }
        await refresh().value
        if published?.keys.contains(where: { $0.hasSigned(token) }) == true { return }
        guard failure == nil else {
            throw SignInFailure("has no known signature, and its provider cannot be reached")
        }
        throw SignInFailure("was not signed by its issuer")
    }

    /// Starts a fetch unless one is under way.
    @discardableResult
    func refresh() -> Task<Void, Never> {
        state.withLock { state in
            if let running = state.fetch { return running }
            let gap: UInt64 = Self.fetchIntervalMilliseconds
            let passed: UInt64 =
                state.lastFetch.map { MonotonicTime.now().milliseconds(since: $0) }
                ?? gap
            let task: Task<Void, Never> = Task {
                if passed < gap { try? await Task.sleep(for: .milliseconds(gap - passed)) }
                do throws(SignInFailure) {
                    finish(try await fetch(), failure: nil)
                } catch {
                    finish(nil, failure: error.description)
                }
            }
            state.fetch = task
            return task
        }
    }

    private func finish(_ published: Published?, failure: String?) {
        let before: String? = state.withLock { state in
            defer {
                state = State(
                    published: published ?? state.published, lastFetch: .now(), failure: failure)
            }
            return state.failure
        }
        guard before != failure else { return }
        guard let failure else { return log.info("OIDC provider \(address.issuer) answers again") }
        log.warning("cannot read the keys of OIDC provider \(address.issuer): \(failure)")
    }

    private func fetch() async throws(SignInFailure) -> Published {
        let document: JSON = try await server(address.discoveryURL).call()
        guard document["issuer"] == .string(address.issuer) else {
            throw SignInFailure(
                "its discovery document names the issuer \(document["issuer"] ?? "")")
        }
        let set: JSON = try await server(document["jwks_uri"]?.stringValue).call()
        guard let keys = set["keys"]?.arrayValue else { throw SignInFailure("it lists no keys") }
        let methods: [JSON] = document["token_endpoint_auth_methods_supported"]?.elements ?? []
        return Published(
            keys: keys.prefix(256).compactMap(PublishedKey.init),
            authorizationURL: try? server(document["authorization_endpoint"]?.stringValue).url,
            tokenServer: try? server(document["token_endpoint"]?.stringValue),
            takesSecretInForm: methods.contains("client_secret_post")
                && !methods.contains("client_secret_basic"))
    }

    private func server(_ url: String?) throws(SignInFailure) -> RemoteServer {
        guard let server = RemoteServer(url ?? "", authorityPEM: address.authorityPEM) else {
            throw SignInFailure("\"\(url ?? "")\" is not an https URL")
        }
        return server
    }
}
