import HTTP
import NIOSSL
import ReplicaCore

/// The two ends of mutual TLS between peers.
///
/// Whoever has a certificate of the peer authority is a peer; names are not compared, because
/// addresses may change, and the hello says which cluster and member is meant.
struct PeerTLS: Sendable {
    static let applicationProtocol = "martlet-peer/1"

    struct Contexts: Sendable {
        let client: TLSEndpoint
        let server: TLSEndpoint
    }

    /// Answers with those for a new connection.
    let contexts: @Sendable () -> Contexts

    init(_ options: ReplicaConfiguration.PeerTLS) throws(ReplicaFailure) {
        let authorityPEM = options.authorityPEM
        contexts = try options.certificate.making { pair throws(ReplicaFailure) in
            do {
                return try Contexts(pair, authorityPEM: authorityPEM)
            } catch {
                throw ReplicaFailure(nil, "peer certificate, key or authority: \(error)")
            }
        }
    }
}

extension PeerTLS.Contexts {
    fileprivate init(_ pair: TLSCertificate.Pair, authorityPEM: String) throws {
        let authority = try NIOSSLCertificate.fromPEMBytes(Array(authorityPEM.utf8))
        var dialling = TLSConfiguration.makeClientConfiguration()
        dialling.certificateChain = try pair.chain()
        dialling.privateKey = try pair.key()
        var listening = TLSConfiguration.makeServerConfiguration(
            certificateChain: try pair.chain(), privateKey: try pair.key())
        dialling.trustRoots = .certificates(authority)
        dialling.certificateVerification = .noHostnameVerification
        dialling.minimumTLSVersion = .tlsv13
        dialling.applicationProtocols = [PeerTLS.applicationProtocol]
        listening.trustRoots = .certificates(authority)
        listening.certificateVerification = .noHostnameVerification
        listening.minimumTLSVersion = .tlsv13
        listening.applicationProtocols = [PeerTLS.applicationProtocol]
        client = try TLSEndpoint(dialling, authorityPEM: authorityPEM)
        server = try TLSEndpoint(listening, authorityPEM: authorityPEM)
    }
}
