/// How clients of the etcd API say who they are.
public struct EtcdAuthOptions: Sendable {
    public var tokens: TokenTable
    /// Whether the common name of a client's certificate is a user's, as with etcd's
    /// `--client-cert-auth`. A token says more.
    public var takesCertificateNames: Bool
    /// The common name of a certificate that stands for root.
    public var ownerName: String?

    public init(tokens: TokenTable = TokenTable(), takesCertificateNames: Bool = false) {
        self.tokens = tokens
        self.takesCertificateNames = takesCertificateNames
    }
}
