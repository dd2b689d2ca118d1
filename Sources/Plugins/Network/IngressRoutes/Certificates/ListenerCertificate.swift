import Basics
import Objects
import Views

package import struct HTTP.ClientTLS
package import class HTTP.TLSCertificate
package import class HTTP.TrustRoots
package import class NIOSSL.NIOSSLCertificate
package import class NIOSSL.NIOSSLContext
package import struct NIOSSL.TLSConfiguration
package import struct NIOSSL._SubjectAlternativeName

/// A certificate of a Gateway, ready for handshakes. Each version of a Secret is one instance.
package final class ListenerCertificate: Sendable, Hashable {
    package struct Use: Hashable {
        let offersHTTP: Bool
        let clientAuthorities: String?
        let isOptional: Bool

        package init(offersHTTP: Bool, clientAuthorities: String?, isOptional: Bool) {
            (self.offersHTTP, self.isOptional) = (offersHTTP, isOptional)
            self.clientAuthorities = clientAuthorities
        }
    }

    package struct Prepared {
        package let context: NIOSSLContext
        package let roots: TrustRoots?
    }

    private static let contextsMax: Int = 64

    private let certificate: ServerCertificate
    private let names: Set<String>
    private let contexts: Locked<[Use: Prepared]> = Locked([:])

    private init(_ certificate: ServerCertificate) throws {
        self.certificate = certificate
        let chain: [NIOSSLCertificate] = try NIOSSLCertificate.fromPEMBytes(
            Array(certificate.chainPEM.utf8))
        names = Set(chain.first?.alternativeNames(.dnsName).map { $0.lowercased() } ?? [])
    }

    static func read(_ secret: Object) -> Result<ListenerCertificate, Fault> {
        do {
            return .success(try ListenerCertificate(ServerCertificate(CoreV1.Secret(secret.json))))
        } catch {
            let reason: String = (error as? ServerCertificate.Invalid)?.reason ?? "\(error)"
            return .failure(Fault("", "is invalid: " + reason))
        }
    }

    package static func == (left: ListenerCertificate, right: ListenerCertificate) -> Bool {
        left === right
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }

    /// For connections to backends.
    package var pair: TLSCertificate.Pair {
        TLSCertificate(chainPEM: certificate.chainPEM, keyPEM: certificate.keyPEM).pair
    }

    package func prepare(_ use: Use) throws -> Prepared {
        if let known = contexts.withLock({ $0[use] }) { return known }
        let made = try Prepared(
            context: makeContext(use), roots: use.clientAuthorities.map { try TrustRoots(pem: $0) })
        contexts.withLock { contexts in
            if contexts.count >= Self.contextsMax { contexts = [:] }
            contexts[use] = made
        }
        return made
    }

    package func makeContext(_ use: Use) throws -> NIOSSLContext {
        var configuration: TLSConfiguration = certificate.configuration
        if !use.offersHTTP { configuration.applicationProtocols = [] }
        if use.clientAuthorities != nil {
            configuration.certificateVerification =
                use.isOptional ? .optionalVerification : .noHostnameVerification
            configuration.verifySignatureAlgorithms = ClientTLS.signatures
            configuration.curves = ClientTLS.curves
        }
        return try NIOSSLContext(configuration: configuration)
    }

    package func isFor(_ name: String) -> Bool {
        names.contains(name) || wildcard(covering: name).map(names.contains) == true
    }
}

extension NIOSSLCertificate {
    func alternativeNames(_ type: _SubjectAlternativeName.NameType) -> [String] {
        _subjectAlternativeNames().filter { $0.nameType == type }.map {
            String(decoding: $0.contents, as: UTF8.self)
        }
    }
}
