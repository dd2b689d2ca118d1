public import Basics
public import Identity
public import ObjectCache
public import Objects
import Pipeline
import Store

/// Issues and verifies the tokens of ServiceAccounts and of access grants.
///
/// A token's signature is verified once. Its time, audience and objects are checked on every use.
public final class TokenService: Sendable {
    static let tokenBytesMax = 8192
    private static let cachedTokensMax = 4096
    /// For clocks that differ between servers, and for objects that wait for finalizers.
    private static let leewaySeconds: Int64 = 60

    private final class Verified: Sendable {
        let claims: TokenClaims
        let user: UserInfo
        let kinds: [ResourceKind]
        /// The cache version at which the token's objects existed and were not being deleted.
        let liveVersion = Locked<UInt64>(0)

        init(_ claims: TokenClaims) {
            self.claims = claims
            user = claims.user
            kinds = claims.dependencies.map(\.kind)
        }
    }

    private struct Token: Hashable {
        let text: String

        /// Hashing the end of the signature is enough, and much cheaper than hashing the whole
        /// token.
        func hash(into hasher: inout Hasher) {
            hasher.combine(text.utf8.suffix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) })
        }
    }

    let key: TokenKey
    public let trust: TokenTrust
    let cache: ObjectCache
    private let identity: StoreIdentity
    private let verified = Locked<[Token: Verified]>([:])

    public init(key: TokenKey, trust: TokenTrust = TokenTrust(), cache: ObjectCache) {
        self.key = key
        self.trust = trust
        self.cache = cache
        identity = StoreIdentity(cache.store)
    }

    /// Returns the token's user and those of `audiences` that it is for. Throws 401 with the cause.
    ///
    /// By default, the audiences are the API's.
    /// `allowsExpired` applies only to a ServiceAccount's token, because a grant ends at its time.
    public func authenticate(
        _ token: String, audiences: [String]? = nil, now: WallTime,
        allowsExpired: Bool = false
    ) async throws(APIError) -> (user: UserInfo, audiences: [String]) {
        guard let entry = verify(token) else { throw invalid("was not signed by this cluster") }
        guard trust.issuers.contains(entry.claims.issuedBy) else {
            throw invalid("names an issuer that --service-account-issuer does not list")
        }
        guard
            now.seconds < entry.claims.expiry ?? .max || allowsExpired && entry.claims.grant == nil
        else { throw invalid("has expired") }
        guard now.seconds + Self.leewaySeconds >= entry.claims.issuedAt else {
            throw invalid("is not valid yet")
        }
        let matching: [String] = (audiences ?? trust.issuers).filter(
            entry.claims.audiences.contains)
        guard !matching.isEmpty else { throw invalid("is for another audience") }
        if entry.claims.grant != nil {
            try await requireActiveGrant(entry.claims, now: now)
            return (entry.user, matching)
        }
        let version: UInt64? = cache.version(of: entry.kinds)
        if version != entry.liveVersion.withLock({ $0 }) {
            var isStable = true
            for reference in entry.claims.dependencies {
                guard !reference.uid.isEmpty else {
                    throw invalid("belongs to a \(reference.kind.kind) without a UID")
                }
                let object: Object? = try await find(reference, in: entry.claims.namespace)
                let end: WallTime? = object?.deletionTimestamp?.adding(seconds: Self.leewaySeconds)
                guard object != nil, now <= end ?? now else {
                    throw invalid("belongs to a deleted \(reference.kind.kind)")
                }
                if end != nil { isStable = false }
            }
            if isStable, let version { entry.liveVersion.withLock { $0 = version } }
        }
        return (entry.user, matching)
    }

    /// Whether this cluster has signed the token, which need not be valid any more.
    package func isOwn(_ token: String) -> Bool { verify(token) != nil }

    /// For the audit log, if the token is valid only because it was extended. Queries for programs
    /// that never read their token again take this text apart, so it has Kubernetes' form.
    package func lateUse(of token: String, now: WallTime) -> String? {
        guard let entry: Verified = verify(token), let due: Int64 = entry.claims.warnAfter,
            due >= 0, now.seconds > due
        else { return nil }
        return "subject: \(entry.user.name), seconds after warning threshold: \(now.seconds - due)"
    }

    /// A token that was valid, and what has to stay as it was for it to remain so.
    public struct Standing: Sendable {
        public let user: UserInfo
        fileprivate let seconds: (first: Int64, end: Int64)
        fileprivate let objects: [ObjectCache.Stamp]
    }

    /// Checks the token against the cache, without waiting. Nil if `authenticate` would refuse it
    /// for this server, or would have to verify its signature or read the store.
    public func standing(_ token: String, now: WallTime) -> Standing? {
        guard let entry: Verified = verified.withLock({ $0[Token(text: token)] }),
            trust.issuers.contains(entry.claims.issuedBy),
            entry.claims.audiences.contains(where: trust.issuers.contains)
        else { return nil }
        var objects: [ObjectCache.Stamp] = []
        var end: Int64 = entry.claims.expiry ?? .max
        for reference in entry.claims.dependencies {
            guard
                let found: CachedObject = cache.peek(
                    reference.kind, namespace: entry.claims.namespace, name: reference.name),
                let object: Object = found.object, object.hasUID(reference.uid),
                object.deletionTimestamp == nil
            else { return nil }
            if let cluster: String = entry.claims.grant?.cluster {
                guard cluster == identity.known, let grant = AccessGrant(record: object),
                    grant.state(cluster: cluster, now: now) == .active
                else { return nil }
                end = min(end, grant.expiry.seconds)
            }
            objects.append(ObjectCache.Stamp(found))
        }
        let standing = Standing(
            user: entry.user, seconds: (entry.claims.issuedAt, end), objects: objects)
        return holds(standing, now: now) ? standing : nil
    }

    /// Whether `authenticate` would still accept the token.
    public func holds(_ standing: Standing, now: WallTime) -> Bool {
        now.seconds < standing.seconds.end
            && now.seconds + Self.leewaySeconds >= standing.seconds.first
            && standing.objects.allSatisfy(cache.holds)
    }

    /// The id that an active grant names.
    package func clusterID() async throws(APIError) -> String {
        do { return try await identity.read() } catch { throw APIError(error) }
    }

    /// The token is valid once the grant's record is stored.
    package func token(for grant: AccessGrant, now: WallTime) throws(APIError) -> String {
        try key.sign(TokenClaims(grant, now: now))
    }

    /// Whether it is a grant's token. If so, throws unless a quorum of the store confirms that the
    /// cache has missed no revocation.
    package func confirmIfGrant(_ token: String) async throws(APIError) -> Bool {
        guard let claims: TokenClaims = verify(token)?.claims, claims.grant != nil else {
            return false
        }
        let record: TokenClaims.Reference = claims.references[0]
        let session = AdmissionSession(cache: cache, freshness: .current)
        guard try await session.object(record.kind, name: record.name) != nil else {
            throw invalid("was revoked")
        }
        return true
    }

    private func requireActiveGrant(_ claims: TokenClaims, now: WallTime) async throws(APIError) {
        let cluster: String = try await clusterID()
        var state: AccessGrant.State = .endedByRestore
        if claims.grant?.cluster == cluster {
            let record: Object? = try await find(claims.references[0], in: "")
            let grant: AccessGrant? = record.flatMap { AccessGrant(record: $0) }
            state = grant?.state(cluster: cluster, now: now) ?? .revoked
        }
        switch state {
        case .active: return
        case .expired: throw invalid("has expired")
        case .revoked: throw invalid("was revoked")
        case .endedByRestore:
            throw invalid("was granted before the cluster was restored; ask for a new kubeconfig")
        }
    }

    /// The signing key comes first.
    var keys: [TokenKey] { [key] + trust.keys }

    private func verify(_ token: String) -> Verified? {
        guard token.utf8.count <= Self.tokenBytesMax else { return nil }
        if let known = verified.withLock({ $0[Token(text: token)] }) { return known }
        guard let claims = keys.lazy.compactMap({ $0.verify(token) }).first else { return nil }
        let entry = Verified(claims)
        verified.withLock { entries in
            if entries.count >= Self.cachedTokensMax { entries.removeAll() }
            entries[Token(text: token)] = entry
        }
        return entry
    }

    private func find(
        _ reference: TokenClaims.Reference, in namespace: String
    ) async throws(APIError) -> Object? {
        for freshness in [ObjectCache.Freshness.cached, .current] {
            let session = AdmissionSession(cache: cache, freshness: freshness)
            let found = try await session.object(
                reference.kind, namespace: namespace, name: reference.name)
            if let found, reference.names(found) { return found }
        }
        return nil
    }

    private func invalid(_ cause: String) -> APIError {
        APIError(code: 401, reason: "Unauthorized", message: "Unauthorized: the token " + cause)
    }
}
