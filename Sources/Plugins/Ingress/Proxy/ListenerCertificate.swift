import Basics
import HTTP
import NIOSSL
import Objects
import Views

/// A certificate of a Gateway, ready for handshakes. Each version of a Secret is one instance.
final class ListenerCertificate: Sendable, Hashable {
    private struct Use: Hashable {
        let offersHTTP: Bool
        let clientAuthorities: String?
        let invitesCertificate: Bool
    }

    private static let contextsMax: Int = 64

    private let certificate: ServerCertificate
    private let names: Set<String>
    private let contexts: Locked<[Use: NIOSSLContext]> = Locked([:])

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

    static func == (left: ListenerCertificate, right: ListenerCertificate) -> Bool {
        left === right
    }

    func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }

    /// For connections to backends.
    var pair: TLSCertificate.Pair {
        TLSCertificate(chainPEM: certificate.chainPEM, keyPEM: certificate.keyPEM).pair
    }

    /// With `clientAuthorities`, a handshake fails unless the client has a certificate of one.
    /// With `invitesCertificate`, the connection's handler must judge what the client shows.
    func serverContext(offersHTTP: Bool, clientAuthorities: String?, invitesCertificate: Bool)
        throws -> NIOSSLContext
    {
        let use = Use(
            offersHTTP: offersHTTP, clientAuthorities: clientAuthorities,
            invitesCertificate: invitesCertificate)
        if let known = contexts.withLock({ $0[use] }) { return known }
        var configuration: TLSConfiguration = certificate.configuration
        if !offersHTTP { configuration.applicationProtocols = [] }
        if invitesCertificate { configuration.certificateVerification = .optionalVerification }
        if let clientAuthorities {
            configuration.certificateVerification = .noHostnameVerification
            configuration.trustRoots = .certificates(
                try NIOSSLCertificate.fromPEMBytes(Array(clientAuthorities.utf8)))
        }
        let made = try NIOSSLContext(configuration: configuration)
        contexts.withLock { contexts in
            if contexts.count >= Self.contextsMax { contexts = [:] }
            contexts[use] = made
        }
        return made
    }

    func isFor(_ name: String) -> Bool {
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
