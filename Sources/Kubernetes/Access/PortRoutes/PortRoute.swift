public import HTTP
public import Identity
public import Objects

/// How the API port serves a request that is not for the Kubernetes API.
///
/// The server authenticates, audits and budgets it like any other. It takes no seat, and cannot
/// impersonate.
public struct PortRoute: Sendable {
    /// Returns the route for a head, or nil to pass it on. It runs on the event loop.
    public typealias Find = @Sendable (HTTPRequestHead) -> PortRoute?
    public typealias Serve = @Sendable (HTTPRequest, UserInfo, HTTPResponseWriter) async -> Void

    public enum Authentication: Sendable {
        /// No token is looked up, so the route works without the store.
        case certificate
        /// An invalid token counts as none.
        case optional
        /// A caller without valid credentials gets 401.
        case required
    }

    public var authentication: Authentication = .certificate
    /// Throws to refuse the caller, before the body is read.
    public var authorize: @Sendable (UserInfo) async throws(APIError) -> Void = { _ in }
    /// Added to the response if the request does not reach `serve`.
    public var refusalHeaders: HTTPHeaders = [:]
    public let bodyBytesMax: Int
    public let serve: Serve

    /// `serve` gets the whole body, outside the event loop. A larger body is refused with 413.
    public init(bodyBytesMax: Int = 0, serve: @escaping Serve) {
        self.bodyBytesMax = bodyBytesMax
        self.serve = serve
    }
}
