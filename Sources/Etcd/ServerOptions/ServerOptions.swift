package import EtcdAPI
package import HTTP
package import Housekeeping
package import Replica

/// What one server is told beside its place in the cluster.
package struct ServerOptions: Sendable {
    package struct Port: Sendable {
        package var host: String
        package var port: Int
        /// nil: plaintext.
        package var tls: TLSServerOptions?
        /// A Unix socket to listen on instead.
        package var socketPath: String?

        package init(host: String, port: Int, tls: TLSServerOptions? = nil) {
            self.host = host
            self.port = port
            self.tls = tls
        }
    }

    /// A witness only votes and keeps the data. It leads when nobody else can.
    package var isWitness: Bool = false
    package var leaderPriority: Int8 = 0
    package var hasReadLeases = false
    package var hashCheckMilliseconds: UInt64 = 20_000
    package var heartbeatMilliseconds: UInt64?
    package var electionMilliseconds: UInt64?
    package var quotaBytes: UInt64 = 0
    /// What clients of the store may ask for at once.
    package var requests = RequestLimits()
    /// Open requests of one connection to the store; memory is a limit of its own.
    package var concurrentStreamsMax = UInt32.max
    /// Where clients are served; nil: where the layout says, with its certificates.
    package var clientPorts: [Port]?
    /// Where `/metrics` and the health pages are served alone.
    package var metricsPorts: [Port] = []
    package var peerListeners: [(host: String, port: Int)] = []
    /// nil: the certificates of the layout.
    package var peerTLS: ReplicaConfiguration.PeerTLS?
    package var compaction: AutoCompaction?
    /// How often quiet watchers that asked for it are told how far they are.
    package var progressMilliseconds = EtcdAPI.progressNotify
    package var auth = EtcdAuthOptions()
    /// Whether this process notes itself that the cluster is one; a supervisor does it for its own.
    package var notesBootstrap = false
    /// Called once, when the store first answers.
    package var whenReady: @Sendable () -> Void = {}

    package init() {}
}
