import Basics
package import HTTP
package import PKI

extension CertificateAuthority {
    /// A client certificate that is valid from now on, and exists only in memory.
    package func clientCertificate(for name: String, in groups: [String] = []) throws
        -> TLSCertificate
    {
        let request = CertificateRequest(commonName: name, organizations: groups, isClient: true)
        let pair: CertificatePair = try issue(request, now: .now())
        return TLSCertificate(chainPEM: pair.certificatePEM, keyPEM: pair.keyPEM)
    }
}
