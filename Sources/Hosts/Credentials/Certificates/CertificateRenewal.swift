package import Basics
package import HostFiles
import Logging
import Supervisor

/// Issues the certificates of a cluster anew while it runs; its processes take up what is in the
/// files.
package struct CertificateRenewal {
    /// Several times in the life of a certificate: what stands in the way once does no harm.
    private static let periodSeconds: Int64 = 90 * 86_400

    private static let retrySeconds: Int64 = 3_600

    let directory: DataDirectory
    var issuedAt: WallTime
    private var failedAt: WallTime?

    package init(directory: DataDirectory, issuedAt: WallTime) {
        self.directory = directory
        self.issuedAt = issuedAt
    }

    package mutating func renewIfDue(now: WallTime) {
        // After a clock that was wrong is put right, certificates may count from a time to come.
        guard abs(now.seconds - issuedAt.seconds) > Self.periodSeconds else { return }
        if let failedAt, abs(now.seconds - failedAt.seconds) < Self.retrySeconds { return }
        do {
            try directory.issueCertificates(now: now)
            issuedAt = now
        } catch {
            failedAt = now
            Logger.process.warning("cannot renew the certificates: \(error)")
        }
    }
}
