/// The server side of TLS on a port.
public struct TLSServerOptions: Sendable {
    public enum ClientCertificates: Sendable { case none, optional, required }

    public var certificate: TLSCertificate
    /// The authority that client certificates must come from, as PEM text.
    public var clientAuthorityPEM: String?
    public var clientCertificates: ClientCertificates
    /// ALPN names offered, best first.
    public var applicationProtocols = ["h2", "http/1.1"]
    public var versions: ClosedRange<Version> = Version.tls12...Version.tls13
    /// For TLS 1.2, some of `knownCipherSuites`; empty for the library's defaults.
    public var cipherSuites: [String] = []

    public enum Version: Sendable, Comparable { case tls12, tls13 }

    /// The standard names of the TLS 1.2 suites that a port can offer.
    public static let knownCipherSuites: [String] =
        ["RSA", "ECDHE_RSA", "ECDHE_ECDSA"].flatMap { (exchange: String) -> [String] in
            ["128_CBC_SHA", "256_CBC_SHA", "128_GCM_SHA256", "256_GCM_SHA384"].map {
                "TLS_\(exchange)_WITH_AES_\($0)"
            }
        } + ["RSA", "ECDSA"].map { "TLS_ECDHE_\($0)_WITH_CHACHA20_POLY1305_SHA256" }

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
