import Basics
import Documents
package import PKI
package import Views

package import class NIOSSL.NIOSSLCertificate
package import enum NIOSSL.NIOSSLCertificateSource
package import class NIOSSL.NIOSSLContext
package import typealias NIOSSL.NIOSSLPassphraseSetter
package import class NIOSSL.NIOSSLPrivateKey
package import enum NIOSSL.NIOSSLPrivateKeySource
package import struct NIOSSL.TLSConfiguration

/// A certificate chain with its key.
package struct ServerCertificate: Sendable {
    package struct Invalid: Error {
        package let reason: String
    }

    package let chainPEM: String
    let keyPEM: String
    package let chain: [NIOSSLCertificateSource]
    package let key: NIOSSLPrivateKeySource

    package init(_ secret: CoreV1.Secret) throws(Invalid) {
        func text(_ key: String) throws(Invalid) -> String {
            guard let bytes = try? Base64.decode(secret.data[key] ?? "").get(), !bytes.isEmpty
            else { throw Invalid(reason: "\(key) is missing or empty") }
            return String(decoding: bytes, as: UTF8.self)
        }
        try self.init(CertificatePair(certificatePEM: text("tls.crt"), keyPEM: text("tls.key")))
    }

    package init(_ pair: CertificatePair) throws(Invalid) {
        guard let all = try? NIOSSLCertificate.fromPEMBytes(Bytes(pair.certificatePEM.utf8)),
            !all.isEmpty
        else { throw Invalid(reason: "tls.crt is not a PEM certificate") }
        // Without a callback the TLS library would ask the terminal for a passphrase.
        let parsed = try? NIOSSLPrivateKey(bytes: Bytes(pair.keyPEM.utf8), format: .pem) {
            (setPassphrase: NIOSSLPassphraseSetter<Bytes>) in setPassphrase([])
        }
        guard let parsed else { throw Invalid(reason: "tls.key is not an unencrypted PEM key") }
        chainPEM = pair.certificatePEM
        keyPEM = pair.keyPEM
        chain = all.map { .certificate($0) }
        key = .privateKey(parsed)
        let marker = "-----END CERTIFICATE-----"
        let leaf = (chainPEM.split(separator: marker).first ?? "") + marker
        do {
            try CertificatePair(certificatePEM: String(leaf), keyPEM: pair.keyPEM).check()
        } catch {
            // The TLS library reads more formats than this check, and judges those below.
            if error == .foreignKey { throw Invalid(reason: "tls.key does not match tls.crt") }
        }
        guard (try? NIOSSLContext(configuration: configuration)) != nil else {
            throw Invalid(reason: "tls.key is too weak or does not match tls.crt")
        }
    }

    package var configuration: TLSConfiguration {
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain, privateKey: key)
        configuration.minimumTLSVersion = .tlsv12
        configuration.applicationProtocols = ["h2", "http/1.1"]
        configuration.trustRoots = .certificates([])
        return configuration
    }
}
