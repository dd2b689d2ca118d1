public import Basics
public import HTTP
public import NIOCore
public import ReplicaCore

/// What a replica is told at its start: the settings of its core, and those of its shell.
@dynamicMemberLookup public struct ReplicaConfiguration: Sendable {
    /// The peer authority, and this replica's certificate, which must do for both ends of a
    /// connection.
    public struct PeerTLS: Sendable {
        public var authorityPEM: String
        public var certificate: TLSCertificate

        public init(authorityPEM: String, certificate: TLSCertificate) {
            self.authorityPEM = authorityPEM
            self.certificate = certificate
        }
    }

    public var settings: ReplicaSettings
    /// nil: plaintext, which is for loopback and tests.
    public var tls: PeerTLS?
    /// For the calls before a replica starts; a running one has an event loop of its own.
    public var group: any EventLoopGroup
    /// Where to listen for peers, if that is not the address that they dial.
    public var peerListeners: [(host: String, port: Int)] = []
    /// False for a replica that never has peers.
    public var listensForPeers = true
    /// Gets every connection to or from a peer, so that it can be cut or delayed on purpose.
    package var network: FaultyNetwork?
    /// While the keyspace file is no larger, reads of one key are served where they come in instead
    /// of on threads that may wait for the disk: the whole file may stay in memory then.
    public var inPlaceBytesMax = Int64.max
    /// Whether somebody archives the log, who says how far: `Replica.archived`.
    public var isArchived = false
    /// What requests may take in memory; nil: as much as they like.
    public var budget: MemoryBudget?
    /// Can be read while `Replica.start` runs.
    public let progress: ReplicaProgress = ReplicaProgress()
    /// Called once, on a thread of the replica, when it cannot go on. It has stopped by then; the
    /// process should end with the code of `ReplicaFailure.exitCode`.
    public var onFailure: @Sendable (ReplicaFailure) -> Void = { _ in }

    public init(
        directory: String, clusterID: UInt64, name: String, members: [ReplicaMember],
        tls: PeerTLS?, group: any EventLoopGroup, seed: UInt64
    ) {
        settings = ReplicaSettings(
            directory: directory, clusterID: clusterID, name: name, members: members, seed: seed)
        self.tls = tls
        self.group = group
    }

    public subscript<Value>(dynamicMember path: WritableKeyPath<ReplicaSettings, Value>) -> Value {
        get { settings[keyPath: path] }
        set { settings[keyPath: path] = newValue }
    }
}
