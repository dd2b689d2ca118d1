import Basics
import Crypto
import CryptoExtras
package import Documents
import FoundationEssentials

/// A private key of RSA, P-256 or P-384, with the algorithm and the id that Kubernetes gives it.
package struct PrivateWebKey: Sendable {
    package let algorithm: WebKey.Algorithm
    package let pem: String
    /// The SHA-256 hash of the public key in DER.
    package let id: String
    /// The public key as an entry of a JSON Web Key Set.
    package let published: JSON

    /// Generates a P-256 key.
    package init() { self.init(P256.Signing.PrivateKey()) }

    /// Throws for any other kind of key, and for one of RSA with fewer than 2,048 bits.
    package init(pem: String) throws {
        if let key = try? P256.Signing.PrivateKey(pemRepresentation: pem) {
            self.init(key)
        } else if let key = try? P384.Signing.PrivateKey(pemRepresentation: pem) {
            self.init(
                .es384, pem: key.pemRepresentation, der: key.publicKey.derRepresentation,
                Self.fields(curve: "P-384", point: Bytes(key.publicKey.rawRepresentation)))
        } else {
            let key = try _RSA.Signing.PrivateKey(pemRepresentation: pem)
            let numbers = try key.publicKey.getKeyPrimitives()
            var fields: JSON = ["kty": "RSA"]
            fields["n"] = .string(Base64URL.encode(Bytes(numbers.modulus)))
            fields["e"] = .string(Base64URL.encode(Bytes(numbers.publicExponent)))
            self.init(
                .rs256, pem: key.pemRepresentation, der: key.publicKey.derRepresentation, fields)
        }
    }

    private init(_ key: P256.Signing.PrivateKey) {
        self.init(
            .es256, pem: key.pemRepresentation, der: key.publicKey.derRepresentation,
            Self.fields(curve: "P-256", point: Bytes(key.publicKey.rawRepresentation)))
    }

    private init(_ algorithm: WebKey.Algorithm, pem: String, der: Data, _ fields: JSON) {
        (self.algorithm, self.pem) = (algorithm, pem)
        id = Base64URL.encode(Bytes(SHA256.hash(data: der)))
        var entry: JSON = fields
        entry["use"] = "sig"
        entry["alg"] = .string(algorithm.rawValue)
        entry["kid"] = .string(id)
        published = entry
    }

    private static func fields(curve: String, point: Bytes) -> JSON {
        var fields: JSON = ["kty": "EC", "crv": .string(curve)]
        fields["x"] = .string(Base64URL.encode(point.prefix(point.count / 2)))
        fields["y"] = .string(Base64URL.encode(point.suffix(point.count / 2)))
        return fields
    }
}
