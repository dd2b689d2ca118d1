import Basics
import Crypto
import CryptoExtras
import Documents
import FoundationEssentials

/// A JSON Web Token in compact form, not yet verified.
struct WebToken: Sendable {
    static let algorithms: [String] = [
        "RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512",
    ]

    let header: JSON
    let claims: JSON
    let signedContent: Bytes
    let signature: Bytes

    init?(_ text: String) {
        let parts: [Substring] = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let header = Self.decode(parts[0]).flatMap(Self.object),
            let claims = Self.decode(parts[1]).flatMap(Self.object),
            let signature = Self.decode(parts[2])
        else { return nil }
        self.header = header
        self.claims = claims
        self.signature = signature
        signedContent = Bytes(text.utf8.dropLast(parts[2].utf8.count + 1))
    }

    var algorithm: String { header["alg"]?.stringValue ?? "" }
    var keyID: String { header["kid"]?.stringValue ?? "" }

    /// Base64 with the URL alphabet.
    static func decode(_ text: Substring) -> Bytes? {
        var standard: Bytes = text.utf8.map { $0 == 0x2d ? 0x2b : $0 == 0x5f ? 0x2f : $0 }
        while standard.count % 4 != 0 { standard.append(0x3d) }
        return try? Base64.decode(String(decoding: standard, as: UTF8.self)).get()
    }

    private static func object(_ bytes: Bytes) -> JSON? {
        (try? JSON.parse(bytes)).flatMap { $0.objectValue == nil ? nil : $0 }
    }
}

/// A public signing key of a JSON Web Key Set.
struct WebKey: Sendable {
    private enum Material {
        case rsa(_RSA.Signing.PublicKey)
        case p256(P256.Signing.PublicKey)
        case p384(P384.Signing.PublicKey)
        case p521(P521.Signing.PublicKey)
    }

    let id: String
    private let algorithm: String?
    private let material: Material

    /// Nil for a key of another type or use.
    init?(_ json: JSON) {
        func number(_ name: String) -> Bytes {
            WebToken.decode(json[name]?.stringValue?[...] ?? "") ?? []
        }
        let point: Bytes = number("x") + number("y")
        let found: Material?
        switch (json["kty"]?.stringValue, json["crv"]?.stringValue) {
        case ("RSA", _): found = try? .rsa(.init(n: number("n"), e: number("e")))
        case ("EC", "P-256"): found = try? .p256(.init(rawRepresentation: point))
        case ("EC", "P-384"): found = try? .p384(.init(rawRepresentation: point))
        case ("EC", "P-521"): found = try? .p521(.init(rawRepresentation: point))
        default: found = nil
        }
        guard let found, json["use"]?.stringValue ?? "sig" == "sig" else { return nil }
        if case .rsa(let key) = found, key.keySizeInBits < 2_048 { return nil }
        id = json["kid"]?.stringValue ?? ""
        algorithm = json["alg"]?.stringValue
        material = found
    }

    func hasSigned(_ token: WebToken) -> Bool {
        guard token.keyID.isEmpty || token.keyID == id,
            algorithm ?? token.algorithm == token.algorithm
        else { return false }
        switch token.algorithm.dropFirst(2) {
        case "256": return verify(token, SHA256.hash(data: token.signedContent))
        case "384": return verify(token, SHA384.hash(data: token.signedContent))
        case "512": return verify(token, SHA512.hash(data: token.signedContent))
        default: return false
        }
    }

    private func verify(_ token: WebToken, _ digest: some Digest) -> Bool {
        let raw: Bytes = token.signature
        switch (material, token.algorithm) {
        case (.rsa(let key), let name) where name.hasPrefix("RS") || name.hasPrefix("PS"):
            return key.isValidSignature(
                _RSA.Signing.RSASignature(rawRepresentation: raw), for: digest,
                padding: name.hasPrefix("RS") ? .insecurePKCS1v1_5 : .PSS)
        case (.p256(let key), "ES256"):
            return (try? key.isValidSignature(.init(rawRepresentation: raw), for: digest)) == true
        case (.p384(let key), "ES384"):
            return (try? key.isValidSignature(.init(rawRepresentation: raw), for: digest)) == true
        case (.p521(let key), "ES512"):
            return (try? key.isValidSignature(.init(rawRepresentation: raw), for: digest)) == true
        default: return false
        }
    }
}
