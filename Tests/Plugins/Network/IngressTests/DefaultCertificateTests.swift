import Basics
import Ingress
import IngressRoutes
import PKI
import Testing

struct DefaultCertificateTests {
    @Test func itIsKeptAndThenRenewed() throws {
        let start = WallTime(seconds: 1_800_000_000)
        let fallback = try DefaultCertificate(now: start)
        let first = fallback.current(at: start).chainPEM
        #expect(fallback.current(at: start.adding(seconds: 86_400)).chainPEM == first)
        let later = start.adding(seconds: 400 * 86_400)
        #expect(CertificatePair.invalidity(first, at: later) != nil)
        #expect(CertificatePair.invalidity(fallback.current(at: later).chainPEM, at: later) == nil)
    }
}
