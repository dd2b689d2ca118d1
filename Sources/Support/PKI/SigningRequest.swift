public import Basics
import FoundationEssentials
import SwiftASN1
import X509

/// A PKCS #10 certificate request whose signature has been verified.
public struct SigningRequest: Sendable {
    public struct Fault: Error, CustomStringConvertible {
        public let description: String
    }

    fileprivate let request: CertificateSigningRequest
    fileprivate let alternativeNames: [GeneralName]

    public init(pem: Bytes) throws(Fault) {
        do {
            request = try CertificateSigningRequest(
                pemEncoded: String(decoding: pem, as: UTF8.self))
            let names = try request.attributes.extensionRequest?.extensions.subjectAlternativeNames
            alternativeNames = names.map { Array($0) } ?? []
        } catch {
            throw Fault(description: "not a PEM certificate request with a supported key type")
        }
        guard request.publicKey.isValidSignature(request.signature, for: request) else {
            throw Fault(description: "the signature of the certificate request is wrong")
        }
        // Every reader of the certificate must see the identity that was checked.
        let identity =
            attributes(.RDNAttributeType.commonName)
            + attributes(.RDNAttributeType.organizationName)
        guard attributes(.RDNAttributeType.commonName).count <= 1,
            identity.allSatisfy({ $0?.utf8.contains(0) == false })
        else { throw Fault(description: "the subject needs at most one CN, and CN and O as text") }
    }

    public var commonName: String {
        attributes(.RDNAttributeType.commonName).compactMap { $0 }.first ?? ""
    }

    public var organizations: [String] {
        attributes(.RDNAttributeType.organizationName).compactMap { $0 }
    }

    public var hasAlternativeNames: Bool { !alternativeNames.isEmpty }

    /// Whether every alternative name is a DNS name or an IP address.
    public var namesOnlyHosts: Bool {
        alternativeNames.allSatisfy { name in
            switch name {
            case .dnsName, .ipAddress: true
            default: false
            }
        }
    }

    private func attributes(_ type: ASN1ObjectIdentifier) -> [String?] {
        request.subject.flatMap { $0 }.filter { $0.type == type }.map { String($0.value) }
    }
}

extension CertificateAuthority {
    /// Issues a client or server certificate, as PEM. Of the requested extensions it takes only
    /// the alternative names, and it expires no later than the authority.
    public func sign(
        _ request: SigningRequest, isServer: Bool, enciphersKeys: Bool, seconds: Int64,
        now: WallTime
    ) throws -> String {
        let identifier: AuthorityKeyIdentifier = try keyIdentifier()
        let usage = try ExtendedKeyUsage([isServer ? .serverAuth : .clientAuth])
        let extensions = try Certificate.Extensions {
            Critical(BasicConstraints.notCertificateAuthority)
            Critical(KeyUsage(digitalSignature: true, keyEncipherment: enciphersKeys))
            usage
            identifier
            if request.hasAlternativeNames { SubjectAlternativeNames(request.alternativeNames) }
        }
        let issued = try Certificate(
            version: .v3, serialNumber: .init(), publicKey: request.request.publicKey,
            notValidBefore: Self.date(now, plusSeconds: -300),
            notValidAfter: min(Self.date(now, plusSeconds: seconds), certificate.notValidAfter),
            issuer: certificate.subject, subject: request.request.subject,
            extensions: extensions, issuerPrivateKey: key)
        return try issued.serializeAsPEM().pemString + "\n"
    }
}
