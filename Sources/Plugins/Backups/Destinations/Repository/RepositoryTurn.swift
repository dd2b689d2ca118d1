import Basics
import Credentials
import Host
import HostFiles
package import Store

/// One server's right to write the repository: a key on a lease, which ends with a lost server.
/// The key's value says what the server is doing.
package struct RepositoryTurn: Sendable {
    private static let key: Bytes = HostKeys.backupsKey("(writer)")
    private static let leaseSeconds: Int64 = 20

    private let store: any Store
    private let server: String
    private let lease: Int64
    private let revision: Int64
    /// By key, what this turn has published.
    private let written: Locked<[Bytes: Bytes]> = Locked([:])

    /// Nil while nobody writes.
    package static func activity(in store: any Store) async throws -> String? {
        try await store.record(key).map { String(decoding: $0.value, as: UTF8.self) }
    }

    /// Nil if another server has the turn.
    init?(of server: String, in store: any Store) async throws {
        guard try await Self.activity(in: store) == nil else { return nil }
        (self.store, self.server) = (store, server)
        lease = try await store.leaseGrant(id: 0, ttlSeconds: Self.leaseSeconds).id
        let request = CommitRequest(
            guards: [.modRevision(key: Self.key, equals: 0)],
            mutations: [
                .put(key: Self.key, value: Bytes("\(server) is starting".utf8), lease: lease)
            ])
        guard case .committed(let first, _) = try await store.commit(request) else { return nil }
        revision = first
    }

    /// Renews the turn and publishes the activity. Returns once the turn is lost, the activity is
    /// nil, or the task is cancelled.
    func keep(_ activity: @Sendable () -> String?) async {
        var (renewed, shown) = (ContinuousClock.now, "")
        while (try? await Task.sleep(for: .seconds(2))) != nil, let text = activity() {
            if (try? await store.leaseKeepAlive(id: lease)) != nil { renewed = .now }
            guard .now < renewed + .seconds(Self.leaseSeconds) else { return }
            if text != exchange(&shown, with: text) { try? await announce(text) }
        }
    }

    /// Throws unless it is still this server's turn.
    func announce(_ activity: String) async throws {
        try await commit([
            .put(key: Self.key, value: Bytes("\(server) is \(activity)".utf8), lease: lease)
        ])
    }

    /// Throws unless it is still this server's turn.
    func publish(_ record: RepositoryRecord) async throws {
        let (values, old) = (try record.values(), written.withLock { $0 })
        try await commit(
            values.filter { old[$0.key] != $0.value }.map {
                .put(key: $0.key, value: $0.value, lease: 0)
            })
        written.withLock { $0 = values }
    }

    func end() async { _ = try? await store.leaseRevoke(id: lease) }

    private func commit(_ mutations: [CommitRequest.Mutation]) async throws {
        let request = CommitRequest(
            guards: [.createRevision(key: Self.key, equals: revision)], mutations: mutations)
        guard case .committed = try await store.commit(request) else {
            throw HostError("\(server) has lost its turn to write the repository")
        }
    }
}
