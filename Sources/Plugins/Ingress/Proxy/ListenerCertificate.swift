import NIOSSL
import Objects
import Views

/// A certificate of a Gateway's listener, ready for handshakes.
final class ListenerCertificate: Sendable {
    let http: NIOSSLContext
    /// Offers no application protocol.
    let stream: NIOSSLContext
    private let names: Set<String>

    private init(_ certificate: ServerCertificate) throws {
        var configuration: TLSConfiguration = certificate.configuration
        http = try NIOSSLContext(configuration: configuration)
        configuration.applicationProtocols = []
        stream = try NIOSSLContext(configuration: configuration)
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
