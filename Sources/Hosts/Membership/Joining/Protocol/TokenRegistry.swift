import Basics
import Credentials
import HostFiles
import Store

/// The join tokens. The store holds only hashes of their secrets.
struct TokenRegistry: Sendable {
    /// An expired token is kept for a while, so that its user is told why it fails.
    private static let retentionSeconds: Int64 = 7 * 86_400
    private static let lifetimeSecondsMax: Int64 = 3_660 * 86_400

    let store: any Store

    func all() async throws -> [TokenRecord] {
        try await store.records(under: HostKeys.tokensPrefix).map {
            try JoinCoding.decode($0.value)
        }
    }

    func add(_ record: TokenRecord, now: WallTime) async throws {
        guard record.expires > 0, record.expires <= now.seconds + Self.lifetimeSecondsMax else {
            throw rejection(400, "a token must expire within ten years")
        }
        let oldest: Int64 = now.seconds - Self.retentionSeconds
        let stale: [TokenRecord] = try await all().filter { $0.expires < oldest }
        try await store.apply(stale.prefix(100).map { .delete(key: key($0.id)) })
        let value: Bytes = try JoinCoding.encode(record)
        try await store.apply([.put(key: key(record.id), value: value, lease: 0)])
    }

    /// Stores the tokens of a server's flags, in place of those that were chosen before.
    func choose(_ chosen: [ChosenToken.Digest], by server: String, now: WallTime) async throws {
        for digest in chosen {
            let former: [TokenRecord] = try await all().filter {
                $0.isChosen == true && $0.role == digest.role && $0.id != digest.id
            }
            let record = TokenRecord(
                digest, expires: now.adding(seconds: Self.lifetimeSecondsMax),
                description: "chosen on \(server)")
            let value: Bytes = try JoinCoding.encode(record)
            try await store.apply(
                former.map { .delete(key: key($0.id)) }
                    + [.put(key: key(digest.id), value: value, lease: 0)])
        }
    }

    /// Answers a host that knows a token. Any other learns nothing to try guesses against.
    func answer(_ proof: TokenProof, authorityPEM: String) async throws -> TokenProof {
        let found: KeyValue? =
            proof.id.utf8.count == 8 ? try await store.record(key(proof.id)) : nil
        guard let record: TokenRecord = try found.map({ try JoinCoding.decode($0.value) }),
            proof.isValid(by: .host, secretHash: record.secretHash, authorityPEM: authorityPEM)
        else {
            throw rejection(
                401, "the token is wrong or was deleted, or the connection is intercepted")
        }
        return TokenProof(
            by: .server, id: record.id, secretHash: record.secretHash, authorityPEM: authorityPEM)
    }

    func delete(_ id: String) async throws {
        guard try await store.record(key(id)) != nil else {
            throw rejection(404, "there is no token \(id)")
        }
        try await store.apply([.delete(key: key(id))])
    }

    /// Throws unless the token lets a host join in this role.
    func require(_ text: String, for role: HostRole, now: WallTime) async throws {
        let unknown: any Error = rejection(
            401, "the token is wrong or was deleted, as all tokens are when a cluster is restored")
        guard let token = JoinToken(text), let found = try await store.record(key(token.id)) else {
            throw unknown
        }
        let record: TokenRecord = try JoinCoding.decode(found.value)
        guard record.secretHash == sha256(token.secret) else { throw unknown }
        guard now.seconds < record.expires else {
            let time: String = WallTime(seconds: max(0, record.expires)).rfc3339
            throw rejection(401, "the token expired at \(time); run `martlet token create`")
        }
        guard role == .agent || record.role == .server else {
            throw rejection(
                403, "an agent token cannot join a server; run `martlet token create --role server`"
            )
        }
    }

    private func key(_ id: String) -> Bytes { HostKeys.tokensPrefix + id.utf8 }
}
