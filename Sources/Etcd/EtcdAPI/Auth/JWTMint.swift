public import Basics
import Documents
public import Keyspace
import SwiftASN1
import WebTokens
import X509

/// etcd's `--auth-token jwt,…`: tokens that say whose they are, until when they are good, and the
/// revision of the auth state that they were made under, as etcd's do.
public struct JWTMint: TokenMint {
    public struct Failure: Error, CustomStringConvertible {
        public var description: String

        public init(description: String) { self.description = description }
    }

    public static let lifeSeconds: UInt64 = 300

    /// Nil on a member that only verifies.
    private let signer: WebKey?
    private let verifier: WebKey
    private let lifeSeconds: UInt64

    /// - Parameter method: The name of a signing method, such as `ES256`.
    /// - Parameter binarySecret: Takes the place of a symmetric method's secret that is not text.
    public init(
        method: String, privatePEM: String?, publicPEM: String?, binarySecret: Bytes? = nil,
        lifeSeconds: UInt64 = lifeSeconds
    ) throws(Failure) {
        guard let algorithm = WebKey.Algorithm(rawValue: method) else {
            let all = WebKey.Algorithm.allCases.map(\.rawValue).joined(separator: ", ")
            throw Failure(description: "sign-method \(method) is none of \(all)")
        }
        if algorithm.isSymmetric, (privatePEM ?? publicPEM ?? "").isEmpty {
            throw Failure(description: "sign-method \(method) needs a secret in priv-key")
        }
        self.lifeSeconds = lifeSeconds
        let own: WebKey?
        let other: WebKey?
        do {
            // Of a shared secret, either copy is enough.
            own = try (algorithm.isSymmetric ? privatePEM ?? publicPEM : privatePEM).map {
                guard algorithm.isSymmetric, let binarySecret else {
                    return try WebKey(algorithm, privateKey: $0)
                }
                return try WebKey(algorithm, secret: binarySecret)
            }
            other = try (algorithm.isSymmetric ? nil : publicPEM).map {
                try WebKey(algorithm, publicKey: try Self.publicKey(in: $0))
            }
        } catch {
            throw Failure(description: "the keys do not do for \(method): \(error)")
        }
        guard let verifier: WebKey = other ?? own else {
            throw Failure(
                description:
                    "the keys do not do for \(method): neither pub-key nor priv-key is given")
        }
        (signer, self.verifier) = (own, verifier)
    }

    /// As in etcd, a certificate may stand for its public key.
    private static func publicKey(in pem: String) throws -> String {
        guard let certificate = try? PEMDocument.parseMultiple(pemString: pem).first,
            certificate.discriminator == "CERTIFICATE"
        else { return pem }
        return try Certificate(pemDocument: certificate).publicKey.serializeAsPEM().pemString
    }

    public func issue(for user: Bytes, _ auth: AuthState, now: UInt64) -> String? {
        guard let signer, auth.isEnabled, auth.users[user] != nil else { return nil }
        var claims = JSONObject()
        claims["exp"] = .integer(Int64(now + lifeSeconds))
        claims["revision"] = .integer(Int64(auth.revision))
        claims["username"] = .string(String(decoding: user, as: UTF8.self))
        return try? signer.sign(JSON.object(claims).bytes(), header: ["typ": "JWT"])
    }

    public func read(
        _ token: String, _ auth: AuthState, isKnown: Bool, now: UInt64
    ) throws(StoreError) -> TokenReading {
        guard let token = WebToken(token), verifier.hasSigned(token),
            let ends = token.claims["exp"]?.intValue, ends > Int64(now),
            let user = token.claims["username"]?.stringValue,
            let revision = token.claims["revision"]?.intValue, revision >= 0
        else { throw .invalidAuthToken }
        guard revision >= Int64(auth.revision) else { throw .authRevisionOld }
        return TokenReading(user: Bytes(user.utf8), ends: UInt64(ends))
    }
}
