/// Who the peer is, by the client certificate that was verified against the port's authority.
public struct PeerIdentity: Sendable, Hashable {
    public var commonName: String
    public var organizations: [String]

    public init(commonName: String, organizations: [String]) {
        self.commonName = commonName
        self.organizations = organizations
    }
}
