package import Basics

/// An address of a backend, from an EndpointSlice.
package struct Endpoint: Sendable, Hashable, CustomStringConvertible {
    package let address: IPAddress
    package let port: UInt16
    /// The ALPN name, if the endpoint expects TLS.
    package var tlsProtocol: String?
    /// Without it, any certificate is accepted.
    package var verification: BackendVerification?
    /// The certificate that the proxy shows, which depends on the Gateway.
    package var identity: ListenerCertificate?
    /// Set if it was found as a `NamedServer`, and is thus in no route.
    package var serverName: String?

    package init(address: IPAddress, port: UInt16) {
        self.address = address
        self.port = port
    }

    /// Each request looks up its endpoint, and a plain one over IPv4 is hashed as a single word.
    package func hash(into hasher: inout Hasher) {
        hasher.combine(UInt64(truncatingIfNeeded: address.value) << 16 | UInt64(port))
        if address.isIPv6 { hasher.combine(address) }
        if let verification { hasher.combine(verification) }
        if let identity { hasher.combine(identity) }
        if let serverName { hasher.combine(serverName) }
    }

    package var description: String {
        address.isIPv6 ? "[\(address)]:\(port)" : "\(address):\(port)"
    }
}

/// What a Service port's `appProtocol`, or the annotation that replaces it, asks for.
struct BackendProtocol {
    let isHTTP2: Bool
    let isTLS: Bool

    init(_ given: String) {
        let name: String = given.lowercased()
        isHTTP2 = ["kubernetes.io/h2c", "h2c", "http2", "grpc", "grpcs"].contains(name)
        isTLS = ["https", "grpcs", "kubernetes.io/wss"].contains(name)
    }
}

/// The endpoints of one Service port, which all routes to that port share.
package struct EndpointList: Sendable {
    package var endpoints: [Endpoint] = []
    package var speaksHTTP2: Bool = false
    var byToken: [String: Endpoint] = [:]
    /// Stands for the endpoints of an ExternalName Service.
    package var server: NamedServer?
}

/// The Service port behind one route. It has no endpoints if the Service or port is missing.
package final class Backend: Sendable {
    /// Stands in where another route would serve requests without their restrictions.
    static let closed: Backend = Backend(name: "", route: RouteName(), list: EndpointList())

    static let challengeFolder: Bytes = Bytes("/.well-known/acme-challenge/".utf8)

    package let name: String
    package let route: RouteName
    package let list: EndpointList
    package let policy: RoutePolicy?
    package let rewritePattern: PathPattern?
    package let cookiePath: String
    package let canary: (rule: Canary, backend: Backend)?
    /// Whether its rule is for ACME challenges only.
    let isChallenge: Bool
    /// Takes the place of a Service.
    package let redirect: Redirect?
    /// Of its rule.
    let specificity: Specificity
    /// Starts anywhere, so that frequent changes do not favour the first endpoint.
    package let turn: Turn = Turn()

    init(
        name: String, route: RouteName, list: EndpointList, policy: RoutePolicy? = nil,
        rewritePattern: PathPattern? = nil, cookiePath: String = "/",
        canary: (rule: Canary, backend: Backend)? = nil, isChallenge: Bool = false,
        redirect: Redirect? = nil, specificity: Specificity = .defaultBackend
    ) {
        self.name = name
        self.route = route
        self.list = list
        self.policy = policy
        self.rewritePattern = rewritePattern
        self.cookiePath = cookiePath
        self.canary = canary
        self.isChallenge = isChallenge
        self.redirect = redirect
        self.specificity = specificity
    }

    convenience init(_ redirect: Redirect, route: RouteName) {
        self.init(
            name: "\(route.namespace)/redirect", route: route, list: EndpointList(),
            redirect: redirect)
    }

    /// Whether requests go to its endpoints as they are.
    package var isPlain: Bool {
        policy == nil && canary == nil && list.server == nil && redirect == nil
    }

    /// Whether the request needs neither TLS nor a sign-in. As a pattern, its rule may match more.
    package func answersChallenge(_ path: Bytes) -> Bool {
        isChallenge && path.starts(with: Self.challengeFolder)
    }

    package var endpoints: [Endpoint] { list.endpoints }
    package var isClosed: Bool { self === Self.closed }
    var restrictsAccess: Bool { isClosed || policy?.restrictsAccess == true }

    package func endpoint(_ tokens: [String]) -> Endpoint? {
        tokens.compactMap { list.byToken[$0] }.first
    }

    func isAlike(_ other: Backend) -> Bool { name == other.name && policy === other.policy }
}
