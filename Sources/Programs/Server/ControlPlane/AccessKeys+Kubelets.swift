package import APIServer
import Basics
package import Credentials
import HTTP

extension AccessKeys {
    /// The certificate exists only in memory. It is issued at its first use, and then hourly.
    package func kubeletCredentials() -> KubeletCredentials {
        let issued: Locked<(certificate: TLSCertificate, renewal: MonotonicTime)?> = Locked(nil)
        return KubeletCredentials { [directory] in
            let now: MonotonicTime = .now()
            if let known = issued.withLock({ $0 }), now < known.renewal { return known.certificate }
            let certificate: TLSCertificate = try AccessKeys(directory: directory).authority()
                .clientCertificate(for: KubeletCredentials.userName)
            issued.withLock { $0 = (certificate, now.advanced(milliseconds: 3_600_000)) }
            return certificate
        }
    }
}
