import Basics
import Crypto
public import Documents
import FoundationEssentials
public import Objects

/// The P-256 key that signs ServiceAccount tokens, as JSON Web Tokens with ES256.
public struct TokenKey: Sendable {
    private let key: P256.Signing.PrivateKey
    private let id: String
    /// The encoded header. A token with any other header is not ours, so none is ever parsed.
    private let header: String

    /// Generates a key.
    public init() { self.init(P256.Signing.PrivateKey()) }

    public init(pem: String) throws {
        self.init(try P256.Signing.PrivateKey(pemRepresentation: pem))
    }

    private init(_ key: P256.Signing.PrivateKey) {
        self.key = key
        id = Self.encode(Bytes(SHA256.hash(data: key.publicKey.derRepresentation)))
        let fields: JSON = ["alg": "ES256", "kid": .string(id)]
        header = Self.encode(fields.bytes())
    }

    public var pem: String { key.pemRepresentation }

    /// The public key as a JSON Web Key Set.
    public var keySet: JSON {
        let point = Bytes(key.publicKey.rawRepresentation)
        var entry: JSON = ["use": "sig", "kty": "EC", "crv": "P-256", "alg": "ES256"]
        entry["kid"] = .string(id)
        entry["x"] = .string(Self.encode(Bytes(point.prefix(32))))
        entry["y"] = .string(Self.encode(Bytes(point.suffix(32))))
        return ["keys": [entry]]
    }

    public func sign(_ claims: TokenClaims) throws(APIError) -> String {
        let content = "\(header).\(Self.encode(claims.json.bytes()))"
        do {
            let signature = try key.signature(for: Bytes(content.utf8))
            return "\(content).\(Self.encode(Bytes(signature.rawRepresentation)))"
        } catch {
            throw .internalError("signing a token: \(error)")
        }
    }

    public func hasSigned(_ token: String) -> Bool { verify(token) != nil }

    /// The claims of a token that this key signed.
    func verify(_ token: String) -> TokenClaims? {
        let parts = token.split(separator: ".", maxSplits: 3, omittingEmptySubsequences: false)
        guard parts.count == 3, parts[0] == header, let raw = Self.decode(parts[2]),
            let signature = try? P256.Signing.ECDSASignature(rawRepresentation: raw),
            key.publicKey.isValidSignature(signature, for: Bytes("\(header).\(parts[1])".utf8)),
            let payload = Self.decode(parts[1]), let json = try? JSON.parse(payload)
        else { return nil }
        return TokenClaims(json)
    }

    /// Base64 with the URL alphabet and without padding.
    static func encode(_ bytes: Bytes) -> String {
        let text: String = Base64.encode(bytes).filter { $0 != "=" }
        return String(
            text.map { character -> Character in
                character == "+" ? "-" : character == "/" ? "_" : character
            })
    }

    private static func decode(_ text: Substring) -> Bytes? {
        var standard = String(
            text.map { character -> Character in
                character == "-" ? "+" : character == "_" ? "/" : character
            })
        while standard.utf8.count % 4 != 0 { standard += "=" }
        guard let bytes = try? Base64.decode(standard).get(), encode(bytes) == text else {
            return nil
        }
        return bytes
    }
}
