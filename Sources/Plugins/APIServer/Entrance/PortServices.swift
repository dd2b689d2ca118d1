public import HTTP
public import PortRoutes

/// What other modules add to the API port.
public struct PortServices: Sendable {
    /// A revoked certificate counts as none.
    public var isRevoked: @Sendable (PeerIdentity) -> Bool = { _ in false }
    /// They are asked in this order, before the Kubernetes API.
    public var routes: [PortRoute.Find] = []
    /// Returns the handler of a byte stream that the head's certificate allows. Such a request has
    /// no body to collect, and holds at most its HTTP/2 window.
    public var streams: @Sendable (HTTPRequestHead) -> (any HTTPHandler)? = { _ in nil }

    public init() {}

    func route(for head: HTTPRequestHead) -> PortRoute? {
        for find in routes {
            if let found: PortRoute = find(head) { return found }
        }
        return nil
    }
}
