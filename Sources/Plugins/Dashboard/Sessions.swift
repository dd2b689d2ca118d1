package import Basics
import Crypto
import Documents
import FoundationEssentials
public import Identity
public import Store

/// Sign-in links and sessions. They live in the store, so they hold on every server and across
/// restarts. See docs/internals/formats/dashboard-session.md.
public struct Sessions: Sendable {
    enum Grant: String {
        case link, session

        var seconds: Int64 { self == .link ? 300 : 8 * 3600 }
    }

    /// The CAs whose client certificates a server accepts.
    public struct Trust: Sendable {
        fileprivate let fingerprints: [JSON]
        private let wasRotated: Bool

        /// Takes each CA's certificate as PEM. `wasRotated` says that a CA has ever been retired.
        public init(authorities: [String], wasRotated: Bool) {
            fingerprints = authorities.map { .string(hash($0.filter { !$0.isWhitespace }).hex) }
            self.wasRotated = wasRotated
        }

        /// Any CA that was trusted at the sign-in may have issued the user's certificate, so all
        /// must still be. Releases up to 0.6 did not record them.
        fileprivate func covers(_ recorded: JSON?) -> Bool {
            recorded?.elements.allSatisfy { fingerprints.contains($0) } ?? !wasRotated
        }
    }

    static let tokenPrefix: String = "session."
    /// Per user. A further one replaces the oldest.
    private static let grantsMax: Int = 100

    private let store: any Store
    private let identity: StoreIdentity
    private let trust: Trust
    private let now: @Sendable () -> WallTime

    /// Links and sessions hold only while the CAs under which they were made are in `trust`.
    public init(store: any Store, trust: Trust) {
        self.init(store: store, trust: trust, now: { .now() })
    }

    package init(store: any Store, trust: Trust, now: @escaping @Sendable () -> WallTime) {
        self.store = store
        self.trust = trust
        self.now = now
        identity = StoreIdentity(store)
    }

    /// A link for a user who has a token hands over that token, so that the sign-in ends when the
    /// token expires or is revoked. Otherwise it ends at the latest at `end`, in Unix seconds.
    package func makeLink(_ user: UserInfo, token: String?, until end: Int64? = nil) async throws
        -> String
    {
        var content: JSON = user.json
        content["token"] = token.map(JSON.string)
        content["until"] = end.map(JSON.integer)
        content["authorities"] = .array(token == nil ? trust.fingerprints : [])
        return try await issue(.link, content)
    }

    /// Exchanges a link's code for a bearer token, once.
    package func redeem(_ code: String) async throws -> String? {
        guard let (stored, content) = try await find(.link, code) else { return nil }
        let removal = CommitRequest(
            guards: [.modRevision(key: stored.key, equals: stored.modRevision)],
            mutations: [.delete(key: stored.key)])
        guard case .committed = try await store.commit(removal) else { return nil }
        if let token: String = content["token"]?.stringValue { return token }
        return try await issue(.session, content)
    }

    public func authenticate(_ token: String) async -> UserInfo? {
        guard let (_, content) = try? await find(.session, token),
            let name: String = content["username"]?.stringValue
        else { return nil }
        let groups: [JSON] = content["groups"]?.elements ?? []
        return UserInfo(name: name, groups: groups.compactMap(\.stringValue))
    }

    package func end(_ token: String) async throws {
        guard let (stored, _) = try await find(.session, token) else { return }
        _ = try await store.commit(CommitRequest(mutations: [.delete(key: stored.key)]))
    }

    private static func hash(_ text: String) -> Bytes { Bytes(SHA256.hash(data: Bytes(text.utf8))) }

    private static func folder(_ grant: Grant, owner: Substring) -> Bytes {
        Bytes("/martlet/dashboard/\(grant.rawValue)/\(owner)/".utf8)
    }

    private static func cipherKey(_ secret: String) -> SymmetricKey {
        SymmetricKey(data: hash("content:" + secret))
    }

    private func issue(_ grant: Grant, _ content: JSON) async throws -> String {
        let owner: Substring = Self.hash(content["username"]?.stringValue ?? "").hex.prefix(12)
        let random: Bytes = (0..<24).map { _ in UInt8.random(in: 0...255) }
        let secret: String = "\(grant.rawValue).\(owner).\(random.hex)"
        var json: JSON = content
        // A lease starts again after an election, so it only cleans up.
        let end: Int64 = now().adding(seconds: grant.seconds).seconds
        json["expires"] = .integer(min(end, content["until"]?.intValue ?? end))
        json["cluster"] = .string(try await identity.read())
        let box = try ChaChaPoly.seal(json.bytes(), using: Self.cipherKey(secret))
        let folder: Bytes = Self.folder(grant, owner: owner)
        let existing: [KeyValue] = try await store.range(RangeRequest(.prefix(folder))).keyValues
        let surplus = existing.sorted { $0.modRevision < $1.modRevision }
            .dropLast(Self.grantsMax - 1)
        for value in surplus { _ = try? await store.leaseRevoke(id: value.lease) }
        let lease: Int64 = try await store.leaseGrant(id: 0, ttlSeconds: grant.seconds).id
        let key: Bytes = folder + Self.hash(secret).hex.utf8
        _ = try await store.commit(
            CommitRequest(mutations: [.put(key: key, value: Bytes(box.combined), lease: lease)]))
        return secret
    }

    private func find(_ grant: Grant, _ secret: String) async throws -> (KeyValue, JSON)? {
        let parts: [Substring] = secret.split(separator: ".")
        guard parts.count == 3, parts[0] == grant.rawValue, parts[1].utf8.count == 12 else {
            return nil
        }
        let key: Bytes = Self.folder(grant, owner: parts[1]) + Self.hash(secret).hex.utf8
        var request = RangeRequest(.key(key))
        // The local read keeps sessions working during an election.
        for isLocal in [true, false] {
            request.isSerializable = isLocal
            guard let stored = try await store.range(request).keyValues.first else { continue }
            let box = try ChaChaPoly.SealedBox(combined: stored.value)
            let plain = Bytes(try ChaChaPoly.open(box, using: Self.cipherKey(secret)))
            let json: JSON = try JSON.parse(plain)
            guard trust.covers(json["authorities"]) else { return nil }
            // A restored store may have lost the sign-out.
            if let cluster = json["cluster"]?.stringValue, try await identity.read() != cluster {
                return nil
            }
            return now().seconds < json["expires"]?.intValue ?? 0 ? (stored, json) : nil
        }
        return nil
    }
}
