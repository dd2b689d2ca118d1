public import Basics

/// A host as it presents itself.
public struct HostIdentity: Codable, Sendable, Equatable {
    public var name: String
    public var role: HostRole
    public var address: IPAddress
    /// Of a server's replica, whose peer port is the next one.
    public var storePort: UInt16 = 2379
    public var labels: [String: String] = [:]
    public var taints: [NodeTaint] = []
    // These two count when the Node is created.
    package var hasCloudProvider: Bool?
    package var providerID: String?
    /// Chosen before the first request, so that a repeated join is not taken for a duplicate.
    public var secret: String = HostIdentity.newSecret()
    /// The cluster's signature of name, role and secret. It replaces the token after the join.
    public var proof: String?
    public var podCIDR: IPNetwork?
    /// True for a server that only votes: it has no Node and no API server. Else nil.
    public var isWitness: Bool?

    public init(name: String, role: HostRole, address: IPAddress) {
        self.name = name
        self.role = role
        self.address = address
    }

    /// A secret that no other host has.
    package static func newSecret() -> String { randomHex(bytes: 32) }

    /// Tells this host from earlier ones of the same name. It is not secret.
    package var id: String { String(sha256(secret).prefix(32)) }
}
