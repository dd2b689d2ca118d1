import Basics
import Crypto
public import Documents
import FoundationEssentials
public import Objects
import WebTokens

/// The P-256 key that signs ServiceAccount tokens, as JSON Web Tokens with ES256.
public struct TokenKey: Sendable {
    private let key: P256.Signing.PrivateKey
    /// A failure can only be the library's, and is reported by `sign`.
    private let signer: Result<WebKey, any Error>
    private let id: String

    /// Generates a key.
    public init() { self.init(P256.Signing.PrivateKey()) }

    public init(pem: String) throws {
        self.init(try P256.Signing.PrivateKey(pemRepresentation: pem))
    }

    private init(_ key: P256.Signing.PrivateKey) {
        self.key = key
        id = Base64URL.encode(Bytes(SHA256.hash(data: key.publicKey.derRepresentation)))
        signer = Result { try WebKey(.es256, privateKey: key.pemRepresentation) }
    }

    public var pem: String { key.pemRepresentation }

    /// The public key as a JSON Web Key Set.
    public var keySet: JSON {
        let point = Bytes(key.publicKey.rawRepresentation)
        var entry: JSON = ["use": "sig", "kty": "EC", "crv": "P-256", "alg": "ES256"]
        entry["kid"] = .string(id)
        entry["x"] = .string(Base64URL.encode(point.prefix(32)))
        entry["y"] = .string(Base64URL.encode(point.suffix(32)))
        return ["keys": [entry]]
    }

    public func sign(_ claims: TokenClaims) throws(APIError) -> String {
        do {
            return try signer.get().sign(claims.json.bytes(), header: fields)
        } catch {
            throw .internalError("signing a token: \(error)")
        }
    }

    public func hasSigned(_ token: String) -> Bool { verify(token) != nil }

    /// The claims of a token that this key signed. A token with any other header is not ours and
    /// is not parsed, and a signature has only one spelling.
    func verify(_ text: String) -> TokenClaims? {
        guard let key: WebKey = try? signer.get(),
            text.utf8.starts(with: (key.header(fields) + ".").utf8), let token = WebToken(text),
            text.hasSuffix("." + Base64URL.encode(token.signature)), key.hasSigned(token)
        else { return nil }
        return TokenClaims(token.claims)
    }

    private var fields: JSON { ["kid": .string(id)] }
}
