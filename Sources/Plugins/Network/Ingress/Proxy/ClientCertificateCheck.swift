import Basics
import Documents
import HTTP
import IngressRoutes
import NIOCore
import NIOSSL
import NIOTLS

/// Verifies the certificate of one connection's client, and keeps what backends are told of it.
/// It stands behind the TLS handler that it makes.
final class ClientCertificateCheck: ChannelInboundHandler, ClientCertificate {
    typealias InboundIn = NIOAny

    /// In PEM.
    let authorities: String
    private let roots: TrustRoots
    private let isOptional: Bool
    private let objection: Locked<String?>
    private let fields: Locked<HTTPHeaders> = Locked(["ssl-client-verify": "NONE"])

    init(authorities: String, roots: TrustRoots, isOptional: Bool) {
        (self.authorities, self.roots, self.isOptional) = (authorities, roots, isOptional)
        // A resumed session is not verified again. It proves a success only where failures end it.
        objection = Locked(isOptional ? "not verified" : nil)
    }

    /// The client is named only if its certificate is trusted.
    var headers: HTTPHeaders { fields.withLock { $0 } }

    func makeHandler(_ context: NIOSSLContext) -> NIOSSLServerHandler {
        let check: NIOSSLCustomVerificationCallback = { [self] shown, verdict in
            let found: String? = roots.objection(
                toClient: (try? shown.map { try $0.toDERBytes() }) ?? [])
            objection.withLock { $0 = found }
            verdict.succeed(found == nil || isOptional ? .certificateVerified : .failed)
        }
        return NIOSSLServerHandler(context: context, customVerificationCallback: check)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .handshakeCompleted = event as? TLSUserEvent,
            let shown = try? context.pipeline.syncOperations.nioSSL_peerCertificate()?.toDERBytes()
        {
            let made: HTTPHeaders =
                objection.withLock { $0 }.map { ["ssl-client-verify": "FAILED:" + $0] }
                ?? Self.identity(shown)
            fields.withLock { $0 = made }
        }
        context.fireUserInboundEventTriggered(event)
    }

    private static func identity(_ certificate: Bytes) -> HTTPHeaders {
        var headers: HTTPHeaders = ["ssl-client-verify": "SUCCESS"]
        let (subject, issuer) = TrustRoots.parties(of: certificate)
        headers["ssl-client-subject-dn"] = subject
        headers["ssl-client-issuer-dn"] = issuer
        let lines: [String] = stride(from: 0, to: certificate.count, by: 48).map {
            Base64.encode(Bytes(certificate[$0...].prefix(48))) + "\n"
        }
        headers["ssl-client-cert"] = PercentCoding.encode(
            "-----BEGIN CERTIFICATE-----\n\(lines.joined())-----END CERTIFICATE-----\n")
        return headers
    }
}
