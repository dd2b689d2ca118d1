public import Basics
public import HostFiles
public import PluginParameters

/// The requests under `/martlet/join/`. See docs/internals/formats/join.md.
public enum JoinRoute: String, Sendable {
    case authority, prove, describe, register, remove
    case createToken = "create-token"
    case listTokens = "list-tokens"
    case deleteToken = "delete-token"
    case successors, authorities, rotate
    case rotationProgress = "rotation-progress"

    package static let prefix: String = "/martlet/join/"
}

/// The settings that a host takes over from the cluster.
public struct ClusterDescription: Codable, Sendable {
    public var clusterID: String
    public var serviceCIDR: IPNetwork
    public var clusterCIDR: IPNetwork
    /// Nil in an IPv4 cluster.
    public var ipv6: IPv6Ranges?
    // These three are nil for the default.
    public var clusterDomain: String?
    public var tokenIssuers: [String]?
    public var nodePorts: ClosedRange<Int>?
    /// The PodSecurityConfiguration that the server enforces, in JSON.
    public var podSecurity: String?
    public var podNetwork: PodNetworkMode = .vxlan
    public var proxyMode: String = ""
    public var disabled: [String] = []
    /// Those of them that servers turn off too, because workloads that moved in do their jobs.
    public var disabledOnServers: [String]?
    public var tlsNames: [String] = []
    /// The API at the address that moves between the servers, if it has one.
    public var apiAddress: ServerAddress?
    public var encryptsSecrets: Bool = false
    /// Empty when the servers hold the state themselves.
    public var storeEndpoints: [String] = []
    /// False on an external etcd.
    public var takesWitnesses: Bool?
    /// Nil unless the cluster was restored with `--as-copy`.
    public var copyID: String?

    public init(clusterID: String, serviceCIDR: IPNetwork, clusterCIDR: IPNetwork) {
        self.clusterID = clusterID
        self.serviceCIDR = serviceCIDR
        self.clusterCIDR = clusterCIDR
    }
}

public struct JoinRequest: Codable, Sendable {
    package var host: HostIdentity
    package var token: String?
    /// Of the store that a server's replica belongs to. A restore changes it.
    package var clusterID: String?
    /// The serial of the host's `Authorities`, and whether all its processes work with them.
    package var rotation: Int?
    package var isSettled: Bool?

    public init(_ host: HostIdentity, token: JoinToken? = nil) {
        self.host = host
        self.token = token?.description
    }
}

public struct JoinResponse: Codable, Sendable {
    public var cluster: ClusterDescription
    public var proof: String
    public var podCIDR: IPNetwork
    public var servers: [ServerAddress]
    /// The contents of files for the host's `pki` directory, by name.
    public var files: [String: Bytes]
    /// The serial of the server's `Authorities`, and those themselves if the host's are older.
    package var rotation: Int?
    package var authorities: Authorities?
    /// The store's member that stands for a server that has sent a token.
    package var memberID: String?
    /// Why changed labels or taints have not reached the Node.
    package var refusals: [String]?

    package init(
        cluster: ClusterDescription, proof: String, podCIDR: IPNetwork, servers: [ServerAddress],
        files: [String: Bytes], rotation: Int?, authorities: Authorities?, memberID: String?
    ) {
        (self.cluster, self.proof, self.podCIDR, self.servers) = (cluster, proof, podCIDR, servers)
        (self.files, self.rotation, self.authorities) = (files, rotation, authorities)
        self.memberID = memberID
    }
}

/// A token as it is stored and listed.
public struct TokenRecord: Codable, Sendable {
    public var id: String
    public var role: HostRole
    /// Seconds since 1970.
    public var expires: Int64
    public var description: String
    package var secretHash: String
    /// True for a token of a server's flags, which the next one for its role replaces.
    package var isChosen: Bool?

    package init(_ chosen: ChosenToken.Digest, expires: WallTime, description: String) {
        (id, role, secretHash, isChosen) = (chosen.id, chosen.role, chosen.secretHash, true)
        (self.expires, self.description) = (expires.seconds, description)
    }

    public init(_ token: JoinToken, role: HostRole, expires: WallTime, description: String) {
        id = token.id
        secretHash = sha256(token.secret)
        self.role = role
        self.expires = expires.seconds
        self.description = description
    }
}
