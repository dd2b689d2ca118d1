import Basics
public import Documents
public import Objects
import WebTokens

/// The key that signs ServiceAccount tokens, as JSON Web Tokens. Martlet generates P-256 keys, and
/// a cluster that has moved in may keep one of RSA or P-384.
public struct TokenKey: Sendable {
    private let key: PrivateWebKey
    /// A failure can only be the library's, and is reported by `sign`.
    private let signer: Result<WebKey, any Error>

    /// Generates a key.
    public init() { self.init(PrivateWebKey()) }

    public init(pem: String) throws { self.init(try PrivateWebKey(pem: pem)) }

    private init(_ key: PrivateWebKey) {
        self.key = key
        signer = Result { try WebKey(key.algorithm, privateKey: key.pem) }
    }

    public var pem: String { key.pem }

    /// The public key as a JSON Web Key Set.
    public var keySet: JSON { ["keys": [key.published]] }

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
        // The tokens in Secrets never expire, and early releases of Kubernetes named no key.
        let headers: [JSON] = [fields, ["kid": ""], ["typ": "JWT"]]
        guard let key: WebKey = try? signer.get(),
            headers.contains(where: { text.utf8.starts(with: (key.header($0) + ".").utf8) }),
            let token = WebToken(text), text.hasSuffix("." + Base64URL.encode(token.signature)),
            key.hasSigned(token)
        else { return nil }
        return TokenClaims(token.claims) ?? TokenClaims(legacy: token.claims, token: text)
    }

    private var fields: JSON { ["kid": .string(key.id)] }
}
