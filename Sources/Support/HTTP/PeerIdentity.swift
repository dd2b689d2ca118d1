/// Who the peer is, by the client certificate that was verified against the port's authority.
public struct PeerIdentity: Sendable, Hashable {
    public var commonName: String
    public var organizations: [String]
    /// The subject's UID attribute of Kubernetes; empty unless there is exactly one.
    package var uid: String = ""
    /// When the certificate ends, in seconds since 1970.
    public var expiry: Int64?

    public init(commonName: String, organizations: [String]) {
        self.commonName = commonName
        self.organizations = organizations
    }
}
