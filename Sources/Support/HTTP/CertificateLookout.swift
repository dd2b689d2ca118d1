import Basics
import Glibc
import NIOPosix

/// Looks every few seconds at the files of all certificates that this process shows.
///
/// On a thread of its own: files may lie on a network mount that hangs, and event loops have
/// heartbeats to send.
final class CertificateLookout: Sendable {
    static let shared = CertificateLookout()

    private static let pauseSeconds: UInt32 = 2

    private struct Watched {
        weak var certificate: TLSCertificate?
    }

    private let watched = Locked<[Watched]>([])
    private let thread = NIOThreadPool(numberOfThreads: 1)

    private init() {
        thread.start()
        thread.submit { _ in
            while true {
                sleep(Self.pauseSeconds)
                for certificate in self.certificates { certificate.look() }
            }
        }
    }

    func watch(_ certificate: TLSCertificate) {
        watched.withLock { $0.append(Watched(certificate: certificate)) }
    }

    /// Those that are still in use.
    private var certificates: [TLSCertificate] {
        watched.withLock { watched in
            watched.removeAll { $0.certificate == nil }
            return watched.compactMap(\.certificate)
        }
    }
}
