import Basics
package import NIOCore
package import NIOSSL
import NIOTLS

/// The client side of TLS, for every connection except those between the store's peers.
package struct ClientTLS: Sendable {
    package enum Trust: Sendable {
        /// Accepts any server.
        case anyServer
        /// Every certificate in the PEM text, self-signed or not. Nil stands for the host's CAs.
        case bundle(String?)
        /// Only chains up to a self-signed CA in the PEM text. For the cluster's own servers.
        case clusterAuthority(String)
    }

    /// What the server's certificate must name.
    package enum NameRule: Sendable {
        case serverName
        case serverNameOrPeerAddress
        /// The caller checks the names after the handshake.
        case unchecked
    }

    /// BoringSSL's defaults lack P-521 and Ed25519.
    package static let signatures: [SignatureAlgorithm] = [
        .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ed25519, .ecdsaSecp384R1Sha384,
        .rsaPssRsaeSha384, .rsaPkcs1Sha384, .ecdsaSecp521R1Sha512, .rsaPssRsaeSha512,
        .rsaPkcs1Sha512, .rsaPkcs1Sha1,
    ]
    package static let curves: [NIOTLSCurve] = [
        .x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1,
    ]

    private let context: NIOSSLContext
    /// Nil where NIOSSL checks the chain, or nothing does.
    private let roots: TrustRoots?
    private let names: NameRule

    /// - Parameters:
    ///   - names: With `clusterAuthority`, it is always `serverNameOrPeerAddress`.
    ///   - allowsOldVersions: Whether TLS 1.0 and 1.1 are accepted.
    package init(
        trust: Trust, names: NameRule = .serverName, identity: TLSCertificate.Pair? = nil,
        applicationProtocols: [String] = [], allowsOldVersions: Bool = false
    ) throws {
        var configuration: TLSConfiguration = .makeClientConfiguration()
        configuration.minimumTLSVersion = allowsOldVersions ? .tlsv1 : .tlsv12
        configuration.applicationProtocols = applicationProtocols
        configuration.trustRoots = .certificates([])
        configuration.verifySignatureAlgorithms = Self.signatures
        configuration.curves = Self.curves
        var roots: TrustRoots?
        switch trust {
        case .anyServer: configuration.certificateVerification = .none
        case .bundle(let pem):
            roots = try pem.map { try TrustRoots(pem: $0) } ?? .host
            if names != .serverNameOrPeerAddress {
                configuration.certificateVerification = .noHostnameVerification
            }
        case .clusterAuthority(let pem):
            configuration.trustRoots = .certificates(
                try NIOSSLCertificate.fromPEMBytes(Bytes(pem.utf8)))
            configuration.verifySignatureAlgorithms = nil
            configuration.curves = nil
        }
        if let identity {
            configuration.certificateChain = try identity.chain()
            configuration.privateKey = try identity.key()
        }
        context = try NIOSSLContext(configuration: configuration)
        self.roots = roots
        self.names = names
    }

    /// Appends TLS to the channel's pipeline; on its event loop. A server that is not trusted fails
    /// the handshake.
    ///
    /// - Parameter serverName: A DNS name, which is also sent to the server, or an address. Nil
    ///   matches no certificate.
    package func add(to channel: any Channel, serverName: String?) throws {
        let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
        let isAddress: Bool = (try? SocketAddress(ipAddress: serverName ?? "", port: 0)) != nil
        let sent: String? = isAddress ? nil : serverName
        guard let roots else {
            return try pipeline.addHandler(
                NIOSSLClientHandler(context: context, serverHostname: sent))
        }
        let expected: String? = names == .serverName ? serverName ?? "" : nil
        let reporter = ObjectionReporter()
        let check: NIOSSLCustomVerificationCallback = TLSEndpoint.check { chain in
            reporter.objection = roots.objection(to: chain, name: expected)
            return reporter.objection
        }
        try pipeline.addHandlers(
            NIOSSLClientHandler(
                context: context, serverHostname: sent, customVerificationCallback: check),
            reporter)
    }
}

/// Replaces NIOSSL's error for a refused certificate, which gives no reason.
private final class ObjectionReporter: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = NIOAny

    var objection: String?

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        context.fireUserInboundEventTriggered(event)
        guard case .handshakeCompleted = event as? TLSUserEvent else { return }
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.fireErrorCaught(objection.map { HTTPError(.tls, $0) } ?? error)
    }
}
