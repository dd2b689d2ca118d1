package import Basics
import Synchronization

/// An address of a backend, from an EndpointSlice.
package struct Endpoint: Sendable, Hashable, CustomStringConvertible {
    package let address: IPAddress
    package let port: UInt16
    /// The ALPN name, if the endpoint expects TLS.
    var tlsProtocol: String?
    /// Without it, any certificate is accepted.
    var verification: BackendVerification?
    /// The certificate that the proxy shows, which depends on the Gateway.
    var identity: ListenerCertificate?

    package init(address: IPAddress, port: UInt16) {
        self.address = address
        self.port = port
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
struct EndpointList: Sendable {
    var endpoints: [Endpoint] = []
    var speaksHTTP2: Bool = false
    var byToken: [String: Endpoint] = [:]
}

/// The Service port behind one route. It has no endpoints if the Service or port is missing.
package final class Backend: Sendable {
    /// Stands in where another route would serve requests without their restrictions.
    static let closed: Backend = Backend(name: "", route: RouteName(), list: EndpointList())

    package let name: String
    let route: RouteName
    let list: EndpointList
    let policy: RoutePolicy?
    let rewritePattern: PathPattern?
    let cookiePath: String
    let canary: (rule: Canary, backend: Backend)?
    /// Starts anywhere, so that frequent changes do not favour the first endpoint.
    private let turn: Atomic<UInt> = Atomic(UInt.random(in: 0..<1 << 32))

    init(
        name: String, route: RouteName, list: EndpointList, policy: RoutePolicy? = nil,
        rewritePattern: PathPattern? = nil, cookiePath: String = "/",
        canary: (rule: Canary, backend: Backend)? = nil
    ) {
        self.name = name
        self.route = route
        self.list = list
        self.policy = policy
        self.rewritePattern = rewritePattern
        self.cookiePath = cookiePath
        self.canary = canary
    }

    package var endpoints: [Endpoint] { list.endpoints }
    package var isClosed: Bool { self === Self.closed }
    var restrictsAccess: Bool { isClosed || policy?.restrictsAccess == true }

    /// The index of the next endpoint in round-robin order. There must be one.
    func nextTurn() -> Int {
        Int(turn.wrappingAdd(1, ordering: .relaxed).oldValue % UInt(list.endpoints.count))
    }

    func endpoint(_ tokens: [String]) -> Endpoint? {
        tokens.compactMap { list.byToken[$0] }.first
    }

    func isAlike(_ other: Backend) -> Bool { name == other.name && policy === other.policy }
}
