import Basics
package import Store

/// Writes a batch of keys atomically, with the largest kind of request that the caller may send.
///
/// That is Martlet's commit if possible. etcd does not know it, and with auth enabled only root may
/// send it, so all others get etcd's transaction.
package struct BatchWriter: Sendable {
    /// Requires that no key in the range was written after the revision. A transaction cannot see
    /// that a key was deleted, unless that key is one of the batch.
    typealias RangeGuard = (range: KeyRange, since: Int64)

    let store: any Store
    let usesCommits: Bool
    let limits: BatchLimits

    package init(_ store: any Store, usesCommits: Bool, limits: BatchLimits) {
        (self.store, self.usesCommits, self.limits) = (store, usesCommits, limits)
    }

    /// Asks the store with an empty commit, which changes no key and takes no revision.
    package init(asking store: any Store) async throws(StoreError) {
        var usesCommits: Bool = false
        do throws(StoreError) {
            _ = try await store.commit(CommitRequest(mutations: []))
            usesCommits = store.commitsWhole
        } catch {
            guard error.code == .permissionDenied else { throw error }
        }
        self.init(store, usesCommits: usesCommits, limits: usesCommits ? .commit : .transaction)
    }

    /// Returns the store's revision after the writes, or nil if a guard failed and none was made.
    func write(_ writes: [KeyWrite], if unchanged: RangeGuard? = nil) async throws(StoreError)
        -> Int64?
    {
        guard usesCommits else { return try await transact(writes, if: unchanged) }
        var guards: [CommitRequest.Guard] = writes.compactMap { write in
            write.expectedRevision.map { .modRevision(key: write.key, equals: $0) }
        }
        if let unchanged { guards.append(.unchanged(unchanged.range, since: unchanged.since)) }
        let request = CommitRequest(guards: guards, mutations: writes.map { $0.mutation })
        guard case .committed(_, let last) = try await store.commit(request) else { return nil }
        return last
    }

    private func transact(_ writes: [KeyWrite], if unchanged: RangeGuard?)
        async throws(StoreError) -> Int64?
    {
        var compares: [Compare] = writes.compactMap { write in
            write.expectedRevision.map { Compare(.key(write.key), .equal, .modRevision($0)) }
        }
        if let unchanged {
            compares.append(Compare(unchanged.range, .less, .modRevision(unchanged.since + 1)))
        }
        let response: TransactionResponse = try await store.transaction(
            TransactionRequest(compares: compares, success: writes.map { $0.operation }))
        return response.succeeded ? response.revision : nil
    }
}

extension StoreError {
    /// Whether a write that ended with this error may have taken effect all the same.
    package var leavesOutcomeOpen: Bool {
        [.unavailable, .timeout, .cancelled].contains(code) && self != .outOfService
            && !isConnectionRefused
    }
}
