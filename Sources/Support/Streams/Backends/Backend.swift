public import HTTP

/// A TCP port that the control plane calls.
public enum Backend: Sendable, Hashable {
    /// A ready endpoint of this Service port, reached through its node's agent.
    case service(namespace: String, name: String, port: Int)
    case pod(namespace: String, name: String, port: Int)
    /// Dialled directly. `BackendClient` dials any address, so an administrator must choose it.
    case address(host: String, port: Int)

    /// Reads the route of a request for `streamTarget`.
    public init?(route: [String]) {
        guard route.count == 4, let port = Int(route[3]) else { return nil }
        switch route[0] {
        case "service": self = .service(namespace: route[1], name: route[2], port: port)
        case "pod": self = .pod(namespace: route[1], name: route[2], port: port)
        default: return nil
        }
    }

    /// What to ask of an agent or server that connects on the caller's behalf.
    public var streamTarget: String {
        switch self {
        case .service(let namespace, let name, let port): "service/\(namespace)/\(name)/\(port)"
        case .pod(let namespace, let name, let port): "pod/\(namespace)/\(name)/\(port)"
        case .address(let host, let port): "address/\(host)/\(port)"
        }
    }

    var host: String {
        switch self {
        case .service(let namespace, let name, _): "\(name).\(namespace).svc"
        case .pod(_, let name, _): name
        case .address(let host, _): host
        }
    }

    var authority: String {
        switch self {
        case .service(_, _, let port), .pod(_, _, let port), .address(_, let port):
            host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
        }
    }
}

/// TLS from this process to a backend. Agents in between see only ciphertext.
public struct BackendTLS: Sendable, Hashable {
    /// Accepts any certificate.
    public static let unverified: BackendTLS = BackendTLS(authorityPEM: nil, verifies: false)

    let serverName: String?
    private let authorityPEM: String?
    private let identity: TLSCertificate.Pair?
    private let verifies: Bool
    /// Whether TLS 1.0 and 1.1 will do.
    public var allowsOldVersions: Bool = false

    /// - Parameters:
    ///   - authorityPEM: Each certificate in it is trusted. Nil trusts the host's CAs.
    ///   - serverName: Nil expects the host, which is `NAME.NAMESPACE.svc` for a Service.
    ///   - certificate: The client certificate, as it is now.
    ///   - verifies: Whether the server's certificate is checked.
    public init(
        authorityPEM: String?, serverName: String? = nil, certificate: TLSCertificate? = nil,
        verifies: Bool = true
    ) {
        self.authorityPEM = authorityPEM
        self.serverName = serverName
        identity = certificate?.pair
        self.verifies = verifies
    }

    func makeClient() throws -> ClientTLS {
        do {
            return try ClientTLS(
                trust: verifies ? .bundle(authorityPEM) : .anyServer, identity: identity,
                applicationProtocols: ["http/1.1"], allowsOldVersions: allowsOldVersions)
        } catch {
            throw HTTPError(.tls, "invalid CA bundle or client certificate: \(error)")
        }
    }
}
