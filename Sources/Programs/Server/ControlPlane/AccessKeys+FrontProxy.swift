package import APIServer
import Basics
package import Credentials
import HTTP
import Host
import HostFiles
import PKI

extension AccessKeys {
    /// The client certificate exists only in memory. It is issued at its first use, and then daily.
    package func frontProxy() throws -> FrontProxy {
        let authority: CertificateAuthority = try frontProxyAuthority()
        let pair: CertificatePair = authority.pair
        let issued: Locked<(certificate: TLSCertificate, renewal: WallTime)?> = Locked(nil)
        let users: String = try Files.loadText(directory.pkiPath + "/api-ca.crt")
        var proxy = FrontProxy(authorityPEM: pair.certificatePEM, clientAuthorityPEM: users) {
            let now: WallTime = .now()
            if let known = issued.withLock({ $0 }), now < known.renewal { return known.certificate }
            let certificate: TLSCertificate = try authority.clientCertificate(
                for: FrontProxy.clientName)
            issued.withLock { $0 = (certificate, now.adding(seconds: 86_400)) }
            return certificate
        }
        proxy.replacesClientAuthorities = try Authorities.installed(in: directory).serial > 0
        return proxy
    }
}
