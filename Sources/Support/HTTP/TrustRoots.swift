package import Basics
import CTrust
import Glibc

/// Certificates of which any may end a peer's chain, as in Go: a root, an intermediate, or the
/// peer's own.
@safe package final class TrustRoots: Sendable {
    /// BoringSSL locks it, and only initializers add to it.
    private nonisolated(unsafe) let store: UnsafeMutableRawPointer

    /// Read once. `SSL_CERT_FILE` replaces the usual files, and `SSL_CERT_DIR` the usual folders.
    static let host: TrustRoots = TrustRoots(
        files: variable("SSL_CERT_FILE").map { [$0] } ?? [
            "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
            "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem",
        ],
        folders: variable("SSL_CERT_DIR")?.split(separator: ":").map(String.init)
            ?? ["/etc/ssl/certs", "/etc/pki/tls/certs"])

    /// Skips blocks that are no certificates. Throws if none is left.
    package init(pem: String) throws(HTTPError) {
        unsafe store = martlet_roots_new(true)
        let bytes = Bytes(pem.utf8)
        guard unsafe martlet_roots_add(store, bytes, bytes.count) > 0 else {
            throw HTTPError(.tls, "the authority holds no PEM certificate")
        }
    }

    /// Replaces NIOSSL's check for an authority that holds a peer's own certificate, which NIOSSL
    /// would let issue others. As there, a chain must end self-signed. Nil if all are CAs.
    init?(ifPinning pem: String) {
        unsafe store = martlet_roots_new(false)
        let bytes = Bytes(pem.utf8)
        unsafe martlet_roots_add(store, bytes, bytes.count)
        if unsafe martlet_roots_are_authorities(store) { return nil }
    }

    private init(files: [String], folders: [String]) {
        unsafe store = martlet_roots_new(true)
        for file in files where unsafe martlet_roots_add_file(store, file) > 0 { break }
        for folder in folders { unsafe martlet_roots_add_folder(store, folder) }
    }

    deinit { unsafe martlet_roots_free(store) }

    /// Why a server with these DER certificates, its own first, is not trusted; nil if it is.
    ///
    /// - Parameter name: The DNS name or address that it must have; nil accepts any. Unlike in Go,
    ///   the common name counts in a certificate without alternative names.
    func objection(to chain: [Bytes], name: String?) -> String? {
        if let detail = verify(chain, isClient: false) {
            return "\(TLSFailure.untrusted) (\(detail))"
        }
        guard let name, let leaf = chain.first else { return nil }
        let plain: String = name.hasSuffix(".") ? String(name.dropLast()) : name
        let isAddress: Bool = IPAddress(plain) != nil
        let matches: Bool = unsafe martlet_certificate_names(leaf, leaf.count, plain, isAddress)
        return matches && !name.utf8.contains(0) ? nil : "the certificate shown is not for \(name)"
    }

    /// Why a client with these DER certificates, its own first, is not trusted; nil if it is.
    package func objection(toClient chain: [Bytes]) -> String? { verify(chain, isClient: true) }

    /// The subject and issuer of a DER certificate in the form of RFC 2253, in printable ASCII.
    package static func parties(of certificate: Bytes) -> (subject: String?, issuer: String?) {
        func party(isIssuer: Bool) -> String? {
            guard
                let text = unsafe martlet_certificate_party(
                    certificate, certificate.count, isIssuer)
            else { return nil }
            defer { unsafe free(text) }
            return unsafe String(cString: text)
        }
        return (party(isIssuer: false), party(isIssuer: true))
    }

    private func verify(_ chain: [Bytes], isClient: Bool) -> String? {
        let sizes: [Int] = chain.map(\.count)
        guard
            let reason = unsafe martlet_roots_verify(
                store, Bytes(chain.joined()), sizes, sizes.count, isClient)
        else { return nil }
        return unsafe String(cString: reason)
    }

    private static func variable(_ name: String) -> String? {
        guard let value = unsafe getenv(name) else { return nil }
        let text = unsafe String(cString: value)
        return text.isEmpty ? nil : text
    }
}
