import Basics
import HTTP
import NIOCore
import NIOPosix
import Replica
import ReplicaCore

/// Makes a store one replica of several.
public struct Replication: Sendable {
    public enum Security: Sendable {
        /// PEM texts. The certificate must be valid for servers and for clients.
        case tls(authority: String, certificate: String, key: String)
        /// Whoever can reach the peer port can read and change all data.
        case plaintext
    }

    private let name: String
    private let peers: [String: String]
    private let security: Security

    /// `peers` has `HOST:PORT` by name for every replica. At the first start it is the same on
    /// all of them; from then on the store remembers who its peers are.
    public init(name: String, peers: [String: String], security: Security) {
        self.name = name
        self.peers = peers
        self.security = security
    }

    static let mostPeers: Int = 7

    /// Nothing listens at this address.
    static let alone: Replication = Replication(
        name: "alone", peers: ["alone": "localhost:1"], security: .plaintext)

    func configuration(_ directory: String) throws(EmbeddedStoreError) -> ReplicaConfiguration {
        guard !directory.isEmpty, !directory.utf8.contains(0) else {
            throw EmbeddedStoreError(.invalidArgument, "the directory is not a valid path")
        }
        guard peers[name] != nil, peers.count <= Self.mostPeers,
            Set(peers.values).count == peers.count
        else {
            throw EmbeddedStoreError(
                .invalidArgument,
                "peers must be up to \(Self.mostPeers) different addresses, one for \"\(name)\"")
        }
        var members: [ReplicaMember] = []
        for (name, address) in peers.sorted(by: { $0.key < $1.key }) {
            members.append(try Self.member(name, at: address, id: UInt64(members.count + 1)))
        }
        // New replicas with different lists get different cluster IDs, and so refuse one another.
        let list: String = members.map { "\($0.name)=\($0.peerAddress)," }.joined()
        var configuration = ReplicaConfiguration(
            directory: directory, clusterID: UInt64(CRC32C.checksum(Bytes(list.utf8))) + 1,
            name: name, members: members, tls: nil, group: MultiThreadedEventLoopGroup.singleton,
            seed: .random(in: .min ... .max))
        if case .tls(let authority, let certificate, let key) = security {
            configuration.tls = ReplicaConfiguration.PeerTLS(
                authorityPEM: authority,
                certificate: TLSCertificate(chainPEM: certificate, keyPEM: key))
        }
        configuration.listensForPeers = members.count > 1
        configuration.followsStoredAddresses = members.count > 1
        configuration.campaignsAtOnce = members.count == 1
        return configuration
    }

    static func member(_ name: String, at address: String, id: UInt64) throws(EmbeddedStoreError)
        -> ReplicaMember
    {
        guard (1...63).contains(name.utf8.count), address.utf8.count <= 255,
            let (host, port) = hostAndPort(address)
        else {
            throw EmbeddedStoreError(
                .invalidArgument, "peer \"\(name)\" needs a name of 1 to 63 bytes and HOST:PORT")
        }
        return ReplicaMember(id: id, name: name, peerHost: host, peerPort: port)
    }
}
