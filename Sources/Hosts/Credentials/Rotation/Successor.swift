import Basics
import FoundationEssentials
import HostFiles
import SwiftASN1
import X509

/// A new CA of the API, signed by the one that it replaces. With it a host that missed a rotation
/// can tell its cluster's servers from strangers.
package struct Successor: Codable, Sendable {
    /// One for each kind of key.
    private static let algorithms: [Certificate.SignatureAlgorithm] = [
        .ecdsaWithSHA256, .sha256WithRSAEncryption, .ed25519,
    ]

    private let certificate: String
    private let signature: Bytes

    package init(_ certificatePEM: String, signedWith keyPEM: String) throws {
        certificate = certificatePEM
        let key = try Certificate.PrivateKey(pemEncoded: keyPEM)
        let algorithm = Self.algorithms.first(where: key.supportedSignatureAlgorithms.contains)
        signature = try key.sign(
            bytes: Self.claim(certificatePEM), signatureAlgorithm: algorithm ?? .ed25519
        ).rawRepresentation
    }

    /// The trusted certificates, and those that follow from them through `successors`, in PEM.
    package static func extend(_ trustedPEM: String, by successors: [Successor]) -> String {
        var trusted: [String] = CertificateFiles.certificates(in: trustedPEM)
        // The list comes from a server that is not verified yet.
        for successor in successors.suffix(100) where !trusted.contains(successor.certificate) {
            if trusted.contains(where: successor.isSigned) { trusted.append(successor.certificate) }
        }
        return trusted.joined()
    }

    private func isSigned(by authorityPEM: String) -> Bool {
        guard let key = try? Certificate(pemEncoded: authorityPEM).publicKey else { return false }
        return Self.algorithms.contains {
            key.isValidSignature(signature, for: Self.claim(certificate), signatureAlgorithm: $0)
        }
    }

    /// The prefix keeps it apart from the certificates that the key signs.
    private static func claim(_ certificatePEM: String) -> Bytes {
        Bytes("martlet successor\n\(certificatePEM)".utf8)
    }
}
