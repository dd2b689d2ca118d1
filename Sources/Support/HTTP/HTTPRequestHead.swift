/// What a request says before its body.
public struct HTTPRequestHead: Sendable {
    public var method: String
    /// Percent-encoded as it came, without the query.
    public var path: String
    /// What follows the first `?`, as it came; empty if there is none.
    public var query: String
    public var headers: HTTPHeaders
    public var authority: String
    public var isHTTP2: Bool
    /// Nil on plaintext ports and when the client showed no certificate.
    public var peer: PeerIdentity?
    /// The client's IP address.
    public var remoteAddress: String?

    public init(
        method: String, path: String, query: String = "", headers: HTTPHeaders = [:],
        authority: String = "", isHTTP2: Bool = true, peer: PeerIdentity? = nil
    ) {
        self.method = method
        self.path = path
        self.query = query
        self.headers = headers
        self.authority = authority
        self.isHTTP2 = isHTTP2
        self.peer = peer
    }

    /// Whether the client may wait for `100 Continue` before it sends the body.
    public var expectsContinue: Bool { headers.first("expect")?.lowercased() == "100-continue" }

    /// Splits a request target at its first `?`.
    static func split(target: String) -> (path: String, query: String) {
        guard let mark = target.utf8.firstIndex(of: 0x3f) else { return (target, "") }
        return (String(target[..<mark]), String(target[target.utf8.index(after: mark)...]))
    }
}
