public import Basics
import FoundationEssentials
import SwiftASN1
import X509

extension CertificatePair {
    /// What is wrong with a pair as it was read from files.
    public enum Flaw: Error, Sendable {
        case certificate, key
        /// It belongs to another certificate.
        case foreignKey
    }

    /// Finds a flaw of a pair where its files' names are still known: the TLS library knows none.
    public func check() throws(Flaw) {
        let certificate: Certificate
        do { certificate = try Certificate(pemEncoded: certificatePEM) } catch {
            throw .certificate
        }
        let key: Certificate.PrivateKey
        do { key = try Certificate.PrivateKey(pemEncoded: keyPEM) } catch { throw .key }
        guard key.publicKey == certificate.publicKey else { throw .foreignKey }
    }

    /// Whether a text is a certificate, or several.
    public static func isCertificate(_ text: String) -> Bool {
        leaf(of: text) != nil
    }

    /// The first, which is the holder's in a chain.
    private static func leaf(of text: String) -> Certificate? {
        guard let documents = try? PEMDocument.parseMultiple(pemString: text) else { return nil }
        return documents.first.flatMap { try? Certificate(pemDocument: $0) }
    }

    /// Whether one of the authorities in that text has signed this certificate.
    public func isSigned(by authoritiesPEM: String) -> Bool {
        guard let own = Self.leaf(of: certificatePEM),
            let documents = try? PEMDocument.parseMultiple(pemString: authoritiesPEM)
        else { return false }
        return documents.compactMap { try? Certificate(pemDocument: $0) }.contains { authority in
            own.issuer == authority.subject
                && authority.publicKey.isValidSignature(own.signature, for: own)
        }
    }

    /// The DNS names and IP addresses for which a server may show a certificate.
    package static func serverNames(in certificatePEM: String) -> [String] {
        let names = try? leaf(of: certificatePEM)?.extensions.subjectAlternativeNames
        return (names.map { Array($0) } ?? []).compactMap { name in
            switch name {
            case .dnsName(let text): text
            case .ipAddress(let octets): IPAddress(bytes: Bytes(octets.bytes))?.description
            default: nil
            }
        }
    }

    /// Why a certificate does not count at a time; nil if it does, or is none.
    public static func invalidity(_ certificatePEM: String, at time: WallTime) -> String? {
        guard let certificate = leaf(of: certificatePEM) else { return nil }
        let first = wallTime(certificate.notValidBefore)
        let last = wallTime(certificate.notValidAfter)
        if time.seconds < first.seconds {
            return "is not valid before \(first.rfc3339), and the clock says \(time.rfc3339)"
        }
        if time.seconds > last.seconds {
            return "expired at \(last.rfc3339), and the clock says \(time.rfc3339)"
        }
        return nil
    }

    private static func wallTime(_ date: Date) -> WallTime {
        WallTime(seconds: Int64(date.timeIntervalSince1970))
    }
}
