import Basics
import Crypto
import CryptoExtras
import Documents
import FoundationEssentials
import HTTP
import Identity
import Logging
import NIOPosix
import Objects
import PKI
import SignIn
import TestSupport

/// A key of an identity provider.
struct ProviderKey: Sendable {
    let algorithm: String
    /// The public part, as a JSON Web Key.
    var published: JSON
    private let sign: @Sendable (Bytes) throws -> Bytes

    init(_ algorithm: String = "ES256", id: String = "one", rsaBits: Int = 2048) throws {
        func curve(_ name: String, _ point: Data) -> JSON {
            [
                "kty": "EC", "crv": .string(name),
                "x": .string(Self.encode(point.prefix(point.count / 2))),
                "y": .string(Self.encode(point.suffix(point.count / 2))),
            ]
        }
        self.algorithm = algorithm
        switch algorithm {
        case "ES256":
            let key = P256.Signing.PrivateKey()
            published = curve("P-256", key.publicKey.rawRepresentation)
            sign = { Bytes(try key.signature(for: $0).rawRepresentation) }
        case "ES384":
            let key = P384.Signing.PrivateKey()
            published = curve("P-384", key.publicKey.rawRepresentation)
            sign = { Bytes(try key.signature(for: $0).rawRepresentation) }
        case "ES512":
            let key = P521.Signing.PrivateKey()
            published = curve("P-521", key.publicKey.rawRepresentation)
            sign = { Bytes(try key.signature(for: $0).rawRepresentation) }
        default:
            let key = try _RSA.Signing.PrivateKey(unsafeKeySize: .init(bitCount: rsaBits))
            let numbers = try key.publicKey.getKeyPrimitives()
            published = [
                "kty": "RSA", "n": .string(Self.encode(numbers.modulus)),
                "e": .string(Self.encode(numbers.publicExponent)),
            ]
            sign = { content in
                func signed(_ digest: some Digest) throws -> Bytes {
                    let padding: _RSA.Signing.Padding =
                        algorithm.hasPrefix("PS") ? .PSS : .insecurePKCS1v1_5
                    return Bytes(try key.signature(for: digest, padding: padding).rawRepresentation)
                }
                switch algorithm.suffix(3) {
                case "256": return try signed(SHA256.hash(data: content))
                case "384": return try signed(SHA384.hash(data: content))
                default: return try signed(SHA512.hash(data: content))
                }
            }
        }
        published["kid"] = .string(id)
    }

    /// Base64 with the URL alphabet, without padding.
    static func encode(_ bytes: some Collection<UInt8>) -> String {
        let others: [Character: Character] = ["+": "-", "/": "_"]
        return String(Base64.encode(bytes).prefix { $0 != "=" }.map { others[$0] ?? $0 })
    }

    func token(_ claims: JSON, header changes: JSON = [:]) throws -> String {
        let header: JSON = ["alg": .string(algorithm), "kid": published["kid"] ?? ""]
        let content = [header.replacing(changes), claims].map { Self.encode($0.bytes()) }
            .joined(separator: ".")
        return content + "." + Self.encode(try sign(Bytes(content.utf8)))
    }
}

extension JSON {
    /// The object with these members in place of its own. Null removes one.
    func replacing(_ changes: JSON) -> JSON {
        var json = self
        for member in changes.objectValue?.members ?? [] {
            json[member.key] = member.value.isNull ? nil : member.value
        }
        return json
    }
}

/// An identity provider and webhook on loopback, which gives set answers and records its calls.
struct SignInServer: Sendable {
    struct Call: Sendable {
        let method: String
        let userAgent: String?
        let authorization: String?
        let body: String
    }

    static let discovery = "/.well-known/openid-configuration"

    let key: ProviderKey
    let authorityPEM: String
    let folder = TemporaryDirectory()
    private(set) var url = ""
    private let answers = Locked<[String: (status: Int, json: JSON, headers: HTTPHeaders)]>([:])
    private let received = Locked<[String: [Call]]>([:])

    private init(key: ProviderKey, authorityPEM: String) {
        self.key = key
        self.authorityPEM = authorityPEM
    }

    static func run(_ body: (SignInServer) async throws -> Void) async throws {
        let authority = try CertificateAuthority.create(commonName: "provider", now: .now())
        let pair = try authority.issue(
            CertificateRequest(commonName: "server", serverNames: ["127.0.0.1"], isServer: true),
            now: .now())
        var mock = SignInServer(key: try ProviderKey(), authorityPEM: authority.pair.certificatePEM)
        let handler = AsyncHTTPHandler(bodyBytesMax: 1 << 20) { [mock] request, writer in
            let call = Call(
                method: request.head.method, userAgent: request.head.headers["user-agent"],
                authorization: request.head.headers["authorization"],
                body: String(decoding: request.body, as: UTF8.self))
            mock.received.withLock { $0[request.head.path, default: []].append(call) }
            let answer = mock.answers.withLock { $0[request.head.path] }
            writer.respond(
                status: answer?.status ?? 404, headers: answer?.headers ?? [:],
                body: answer?.json.bytes() ?? [])
        }
        let certificate = TLSCertificate(chainPEM: pair.certificatePEM, keyPEM: pair.keyPEM)
        var limits = HTTPLimits()
        limits.drainSeconds = 0
        let server = try await HTTPServer.start(
            host: "127.0.0.1", port: 0, tls: TLSServerOptions(certificate: certificate),
            group: MultiThreadedEventLoopGroup.singleton, limits: limits, handler: handler)
        mock.url = "https://127.0.0.1:\(server.port)"
        mock.answer(discovery, mock.document)
        mock.publish([mock.key])
        do { try await body(mock) } catch {
            await server.stop()
            throw error
        }
        await server.stop()
    }

    var document: JSON {
        [
            "issuer": .string(url), "jwks_uri": .string(url + "/keys"),
            "authorization_endpoint": .string(url + "/login"),
            "token_endpoint": .string(url + "/token"),
        ]
    }

    func answer(_ path: String, _ json: JSON, status: Int = 200, headers: HTTPHeaders = [:]) {
        answers.withLock { $0[path] = (status, json, headers) }
    }

    func publish(_ keys: [ProviderKey]) { answer("/keys", ["keys": .array(keys.map(\.published))]) }

    func calls(_ path: String) -> [Call] { received.withLock { $0[path] ?? [] } }

    /// Those of a valid token, with changes.
    func claims(_ changes: JSON = [:]) -> JSON {
        let valid: JSON = [
            "iss": .string(url), "aud": "cluster", "sub": "ada",
            "exp": .integer(WallTime.now().seconds + 3600),
        ]
        return valid.replacing(changes)
    }

    func token(_ changes: JSON = [:]) throws -> String { try key.token(claims(changes)) }

    /// A service that trusts this provider, with changes to its item of `jwt`.
    func service(_ changes: JSON = [:], flags: [String: String] = [:]) throws -> SignInService {
        var entry: JSON = ["claimMappings": ["username": ["claim": "sub", "prefix": "id:"]]]
        entry["issuer"] = [
            "url": .string(url), "audiences": ["cluster"],
            "certificateAuthority": .string(authorityPEM),
        ]
        let path = try folder.writeAuthentication(["jwt": [entry.replacing(changes)]])
        return try SignInService(flags.merging(["authentication-config": path]) { $1 })
    }

    /// The path of a kubeconfig file for the webhook at `/review`.
    func kubeconfig() throws -> String {
        let cluster: JSON = [
            "server": .string(url + "/review"),
            "certificate-authority-data": .string(Base64.encode(Bytes(authorityPEM.utf8))),
        ]
        let file: JSON = [
            "clusters": [["name": "hook", "cluster": cluster]],
            "users": [["name": "api", "user": ["token": "plum"]]],
        ]
        return try folder.writeFile("kubeconfig", file.description)
    }
}

extension TemporaryDirectory {
    /// Returns the file's path.
    func writeFile(_ name: String, _ text: String) throws -> String {
        try write(name, Bytes(text.utf8))
        return path + "/" + name
    }

    func writeAuthentication(_ fields: JSON) throws -> String {
        let type: JSON = [
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthenticationConfiguration",
        ]
        return try writeFile("authentication", type.replacing(fields).description)
    }
}

extension SignInService {
    static let cluster = "https://cluster.test"
    static let foreignToken = "is not from this cluster or one of its identity providers"

    convenience init(_ values: [String: String], requiredClaims: [String] = []) throws {
        var flags = SignInFlags()
        (flags.values, flags.requiredClaims) = (values, requiredClaims)
        try self.init(flags, ownIssuer: Self.cluster, log: .silent)
    }

    func user(_ token: String) async throws -> UserInfo? {
        try await authenticate(token, audiences: [Self.cluster])?.user
    }

    /// What a 401 says about the token, or else what happened instead.
    func refusal(_ token: String) async -> String {
        let opening = "Unauthorized: the token "
        do {
            let found = try await authenticate(token, audiences: [Self.cluster])
            return "no refusal: \(found?.user.name ?? "nobody")"
        } catch {
            guard error.code == 401, error.message.hasPrefix(opening) else { return "\(error)" }
            return String(error.message.dropFirst(opening.count))
        }
    }

    /// One round of `run`, which looks at the files before its first pause.
    func reload() async {
        let task = Task { await run() }
        task.cancel()
        await task.value
    }
}
