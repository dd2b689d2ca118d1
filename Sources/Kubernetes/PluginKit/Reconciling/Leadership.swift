import Basics
import Store

/// One holder of a plugin among all processes: a key on a lease, which its commits are fenced by.
struct Leadership: Sendable {
    /// A term of leadership; it is over when the key has another create revision.
    struct Term: Sendable, Hashable {
        var createRevision: Int64
        var lease: Int64
    }

    let store: any Store
    let key: Bytes
    /// Told apart from every other process and from an earlier run of this one.
    let identity: Bytes
    let ttlSeconds: Int64
    private let seat: LeaderSeats

    init(store: any Store, plugin: String, identity: String, ttlSeconds: Int64) {
        self.store = store
        key = LeaderSeats.prefix + plugin.utf8
        seat = LeaderSeats(store: store, plugins: [plugin])
        self.identity = Bytes(identity.utf8)
        self.ttlSeconds = ttlSeconds
    }

    func fence(_ term: Term) -> CommitRequest.Guard {
        .createRevision(key: key, equals: term.createRevision)
    }

    /// Waits until nobody else leads, then leads; throws when cancelled or without a store.
    func acquire() async throws -> Term {
        while true {
            try Task.checkCancellation()
            if let term: Term = try await attempt() { return term }
            try await seat.waitForVacancy()
        }
    }

    /// Leads unless somebody else does.
    func attempt() async throws -> Term? {
        let response = try await store.range(RangeRequest(.key(key)))
        guard let current = response.keyValues.first else { return try await claim() }
        // Our own claim, when its answer was lost or the host starts over.
        guard current.value == identity else { return nil }
        return Term(createRevision: current.createRevision, lease: current.lease)
    }

    private func claim() async throws -> Term? {
        let lease = try await store.leaseGrant(id: 0, ttlSeconds: ttlSeconds)
        let claim = CommitRequest(
            guards: [.modRevision(key: key, equals: 0)],
            mutations: [.put(key: key, value: identity, lease: lease.id)])
        switch try await store.commit(claim) {
        case .committed(let first, _): return Term(createRevision: first, lease: lease.id)
        case .guardFailed:
            _ = try? await store.leaseRevoke(id: lease.id)
            return nil
        }
    }

    /// Lets another process lead at once.
    func release(_ term: Term) async {
        _ = try? await store.leaseRevoke(id: term.lease)
    }
}
