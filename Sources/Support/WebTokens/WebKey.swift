package import Basics
import Crypto
import CryptoExtras
package import Documents
import FoundationEssentials
import JWTKit

/// A key that signs or verifies JSON Web Tokens with one algorithm, which a token cannot choose.
package struct WebKey: Sendable {
    /// The `alg` values of RFC 7518 and RFC 8037.
    package enum Algorithm: String, CaseIterable, Sendable {
        case hs256 = "HS256", hs384 = "HS384", hs512 = "HS512"
        case rs256 = "RS256", rs384 = "RS384", rs512 = "RS512"
        case ps256 = "PS256", ps384 = "PS384", ps512 = "PS512"
        case es256 = "ES256", es384 = "ES384", es512 = "ES512"
        case edDSA = "EdDSA"

        package var isSymmetric: Bool { rawValue.hasPrefix("HS") }

        var hashBits: Int { Int(rawValue.suffix(3)) ?? 512 }
        var digest: DigestAlgorithm {
            hashBits == 256 ? .sha256 : hashBits == 384 ? .sha384 : .sha512
        }
    }

    private struct NotEd25519: Error, CustomStringConvertible {
        var description: String { "not an Ed25519 key in PEM" }
    }

    package let algorithm: Algorithm
    private let operations: any JWTAlgorithm

    /// A key that signs and verifies: a private key in PEM, or the secret of a symmetric algorithm.
    package init(_ algorithm: Algorithm, privateKey text: String) throws {
        switch algorithm {
        case .hs256, .hs384, .hs512: try self.init(algorithm, secret: Bytes(text.utf8))
        case .rs256, .rs384, .rs512, .ps256, .ps384, .ps512:
            try self.init(algorithm, rsa: try Insecure.RSA.PrivateKey(pem: text))
        case .es256: try self.init(algorithm, ecdsa: try ES256PrivateKey(pem: text))
        case .es384: try self.init(algorithm, ecdsa: try ES384PrivateKey(pem: text))
        case .es512: try self.init(algorithm, ecdsa: try ES512PrivateKey(pem: text))
        case .edDSA:
            guard let key = try? EdDSA.PrivateKey(pem: Self.trimmed(text)) else {
                throw NotEd25519()
            }
            try self.init(algorithm) { await $0.add(eddsa: key) }
        }
    }

    /// A key of a symmetric algorithm, from a secret of any bytes.
    package init(_ algorithm: Algorithm, secret: Bytes) throws {
        // jwt-kit asserts that a secret is as long as the hash, and a bootstrap token's is not.
        // HMAC pads it with zeros anyway, so this changes no signature.
        let padding: Int = max(0, algorithm.hashBits / 8 - secret.count)
        let key = HMACKey(from: secret + Bytes(repeating: 0, count: padding))
        try self.init(algorithm) { await $0.add(hmac: key, digestAlgorithm: algorithm.digest) }
    }

    /// A key that verifies: a public key in PEM, or the secret of a symmetric algorithm.
    package init(_ algorithm: Algorithm, publicKey text: String) throws {
        switch algorithm {
        case .hs256, .hs384, .hs512: try self.init(algorithm, privateKey: text)
        case .rs256, .rs384, .rs512, .ps256, .ps384, .ps512:
            try self.init(algorithm, rsa: try Insecure.RSA.PublicKey(pem: text))
        case .es256: try self.init(algorithm, ecdsa: try ES256PublicKey(pem: text))
        case .es384: try self.init(algorithm, ecdsa: try ES384PublicKey(pem: text))
        case .es512: try self.init(algorithm, ecdsa: try ES512PublicKey(pem: text))
        case .edDSA:
            guard let key = try? EdDSA.PublicKey(pem: Self.trimmed(text)) else {
                throw NotEd25519()
            }
            try self.init(algorithm) { await $0.add(eddsa: key) }
        }
    }

    /// A key that verifies, from an entry of a JSON Web Key Set. Nil unless that is an RSA key of
    /// at least 2,048 bits or an EC key, for signatures, and fits the algorithm.
    package init?(_ algorithm: Algorithm, published json: JSON) {
        func text(_ name: String) -> String { json[name]?.stringValue ?? "" }
        guard json["use"]?.stringValue ?? "sig" == "sig",
            json["alg"]?.stringValue ?? algorithm.rawValue == algorithm.rawValue
        else { return nil }
        let point: ECDSAParameters = (text("x"), text("y"))
        let key: WebKey?
        switch (algorithm, text("kty"), text("crv")) {
        case (.rs256, "RSA", _), (.rs384, "RSA", _), (.rs512, "RSA", _), (.ps256, "RSA", _),
            (.ps384, "RSA", _), (.ps512, "RSA", _):
            key = try? WebKey(
                algorithm, rsa: Insecure.RSA.PublicKey(modulus: text("n"), exponent: text("e")))
        case (.es256, "EC", "P-256"):
            key = try? WebKey(algorithm, ecdsa: ES256PublicKey(parameters: point))
        case (.es384, "EC", "P-384"):
            key = try? WebKey(algorithm, ecdsa: ES384PublicKey(parameters: point))
        case (.es512, "EC", "P-521"):
            key = try? WebKey(algorithm, ecdsa: ES512PublicKey(parameters: point))
        default: key = nil
        }
        guard let key else { return nil }
        self = key
    }

    /// Without the spaces around each line, which earlier releases allowed in an Ed25519 key.
    private static func trimmed(_ pem: String) -> String {
        pem.split(whereSeparator: \.isNewline)
            .map { $0.split(whereSeparator: \.isWhitespace).joined(separator: " ") }
            .joined(separator: "\n")
    }

    private init(_ algorithm: Algorithm, rsa key: some RSAKey) throws {
        try self.init(algorithm) { keys in
            if algorithm.rawValue.hasPrefix("PS") {
                await keys.add(pss: key, digestAlgorithm: algorithm.digest)
            } else {
                await keys.add(rsa: key, digestAlgorithm: algorithm.digest)
            }
        }
    }

    private init(_ algorithm: Algorithm, ecdsa key: some ECDSAKey) throws {
        try self.init(algorithm) { await $0.add(ecdsa: key) }
    }

    /// jwt-kit signs and verifies synchronously, but hands a signer out only through an actor.
    private init(
        _ algorithm: Algorithm, add: @escaping @Sendable (JWTKeyCollection) async -> Void
    ) throws {
        self.algorithm = algorithm
        operations = try CallerThread.run {
            let keys = JWTKeyCollection()
            await add(keys)
            return try await keys.getKey()
        }
    }

    /// The encoded header of the tokens that `sign` makes with these fields.
    package func header(_ fields: JSON) -> String {
        var header: JSON = ["alg": .string(algorithm.rawValue)]
        for member in fields.objectValue ?? JSONObject() { header[member.key] = member.value }
        return Base64URL.encode(header.bytes())
    }

    /// A token in compact form, whose header has `alg` and then `fields`. A detached one leaves the
    /// payload out (RFC 7515, F). Throws for a public key.
    package func sign(_ payload: Bytes, header fields: JSON, isDetached: Bool = false) throws
        -> String
    {
        let (head, body) = (header(fields), Base64URL.encode(payload))
        let signature: Bytes = try operations.sign(Bytes("\(head).\(body)".utf8))
        return "\(head).\(isDetached ? "" : body).\(Base64URL.encode(signature))"
    }

    /// Whether the token names this key's algorithm and has its signature. Checks no claim.
    package func hasSigned(_ token: WebToken) -> Bool {
        token.algorithm == algorithm.rawValue
            && (try? operations.verify(token.signature, signs: token.signedContent)) == true
    }
}
