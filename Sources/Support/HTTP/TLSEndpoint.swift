import Basics
import NIOCore
package import NIOSSL

/// One end of TLS connections whose other end may have to show a certificate of an authority.
package struct TLSEndpoint: Sendable {
    private let context: NIOSSLContext
    /// Nil where NIOSSL checks the chain, or nothing does.
    private let roots: TrustRoots?

    /// - Parameter authorityPEM: The text of the configuration's trust roots, if it has any.
    package init(_ configuration: TLSConfiguration, authorityPEM: String?) throws {
        context = try NIOSSLContext(configuration: configuration)
        roots = authorityPEM.flatMap(TrustRoots.init(ifPinning:))
    }

    package func accepting() -> NIOSSLServerHandler {
        guard let roots else { return NIOSSLServerHandler(context: context) }
        return NIOSSLServerHandler(
            context: context, customVerificationCallback: Self.check(roots.objection(toClient:)))
    }

    /// For a server whose name is not compared.
    package func dialling() throws -> NIOSSLClientHandler {
        guard let roots else {
            return try NIOSSLClientHandler(context: context, serverHostname: nil)
        }
        return try NIOSSLClientHandler(
            context: context, serverHostname: nil,
            customVerificationCallback: Self.check { roots.objection(to: $0, name: nil) })
    }

    /// Accepts the DER chains to which there is no objection.
    static func check(_ objection: @escaping ([Bytes]) -> String?)
        -> NIOSSLCustomVerificationCallback
    {
        { shown, verdict in
            let chain: [Bytes] = (try? shown.map { try $0.toDERBytes() }) ?? []
            verdict.succeed(objection(chain) == nil ? .certificateVerified : .failed)
        }
    }
}
