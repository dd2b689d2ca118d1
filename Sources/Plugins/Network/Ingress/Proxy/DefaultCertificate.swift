package import Basics
package import IngressRoutes
import PKI

/// The certificate for names that have none. No client trusts it.
package final class DefaultCertificate: Sendable {
    private static let renewalSeconds: Int64 = 90 * 86_400

    private let issued: Locked<(certificate: ServerCertificate, time: WallTime)>

    package init(now: WallTime) throws { issued = Locked((try Self.make(now: now), now)) }

    /// The same one until it is 90 days old. It stays for as long as no other can be made.
    package func current(at now: WallTime) -> ServerCertificate {
        let known = issued.withLock { $0 }
        guard abs(now.seconds - known.time.seconds) > Self.renewalSeconds,
            let made = try? Self.make(now: now)
        else { return known.certificate }
        issued.withLock { $0 = (made, now) }
        return made
    }

    private static func make(now: WallTime) throws -> ServerCertificate {
        let request = CertificateRequest(
            commonName: "Martlet Ingress default certificate", serverNames: ["ingress.local"],
            isServer: true)
        let authority = try CertificateAuthority.create(commonName: "Martlet Ingress", now: now)
        return try ServerCertificate(authority.issue(request, now: now))
    }
}
