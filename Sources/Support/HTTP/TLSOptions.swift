/// The server side of TLS on a port.
public struct TLSServerOptions: Sendable {
    public enum ClientCertificates: Sendable { case none, optional, required }

    public var certificate: TLSCertificate
    /// The authority that client certificates must come from, as PEM text.
    public var clientAuthorityPEM: String?
    public var clientCertificates: ClientCertificates
    /// ALPN names offered, best first.
    public var applicationProtocols = ["h2", "http/1.1"]

    public init(
        certificate: TLSCertificate, clientAuthorityPEM: String? = nil,
        clientCertificates: ClientCertificates = .none
    ) {
        self.certificate = certificate
        self.clientAuthorityPEM = clientAuthorityPEM
        self.clientCertificates = clientCertificates
    }
}

/// The client side: which authority the server must come from, and who we are.
public struct TLSClientOptions: Sendable {
    public var authorityPEM: String
    public var certificate: TLSCertificate?
    /// The name that the server's certificate must have; the host dialled if nil.
    public var serverName: String?
    /// False accepts any server and ignores `authorityPEM`.
    public var verifiesServer: Bool = true
    /// Whether an intermediate CA or the server's own certificate in `authorityPEM` is enough, as
    /// for a client in Go. Otherwise the chain must reach a self-signed CA.
    public var trustsPartialChains: Bool = false
    /// Tells an API port in the handshake that the connection may be served with those of nodes.
    public var isFromNode: Bool = false

    public init(
        authorityPEM: String, certificate: TLSCertificate? = nil, serverName: String? = nil
    ) {
        self.authorityPEM = authorityPEM
        self.certificate = certificate
        self.serverName = serverName
    }
}
