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

    /// Stores the tokens of a server's flags, in place of those that were chosen before. Returns
    /// those that it has skipped, because they were once deleted or replaced.
    func choose(_ chosen: [ChosenToken.Digest], by server: String, now: WallTime) async throws
        -> [ChosenToken.Digest]
    {
        var skipped: [ChosenToken.Digest] = []
        for digest in chosen {
            let former: [TokenRecord] = try await all().filter { record in
                record.isChosen == true && record.role == digest.role
                    && !chosen.contains { $0.id == record.id }
            }
            let record = TokenRecord(
                digest, expires: now.adding(seconds: Self.lifetimeSecondsMax),
                description: "chosen on \(server)")
            let value: Bytes = try JoinCoding.encode(record)
            let request = CommitRequest(
                guards: [.modRevision(key: tombstone(digest.id), equals: 0)],
                mutations: former.flatMap(removal) + [
                    .put(key: key(digest.id), value: value, lease: 0)
                ])
            if case .committed = try await store.commit(request) { continue }
            skipped.append(digest)
        }
        return skipped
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
        guard let found: KeyValue = try await store.record(key(id)) else {
            throw rejection(404, "there is no token \(id)")
        }
        let record: TokenRecord? = try? JoinCoding.decode(found.value) as TokenRecord
        try await store.apply(record.map(removal) ?? [.delete(key: key(id))])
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

    /// A chosen token leaves a tombstone, because some server's flags may still hold it.
    private func removal(of record: TokenRecord) -> [CommitRequest.Mutation] {
        let deletion: CommitRequest.Mutation = .delete(key: key(record.id))
        guard record.isChosen == true else { return [deletion] }
        return [deletion, .put(key: tombstone(record.id), value: [], lease: 0)]
    }

    private func tombstone(_ id: String) -> Bytes { Bytes("/martlet/revoked-tokens/\(id)".utf8) }

    private func key(_ id: String) -> Bytes { HostKeys.tokensPrefix + id.utf8 }
}
