import Store

extension KeyValueStore {
    /// Reads a key now, or at an earlier revision.
    public func get(_ key: some KeyConvertible, at revision: Int64? = nil)
        async throws(EmbeddedStoreError)
        -> Entry?
    {
        try await range(.key(key), at: revision).entries.first
    }

    /// Reads keys in ascending order, now or at an earlier revision.
    public func range(
        _ keys: Keys, limit: Int? = nil, at revision: Int64? = nil
    ) async throws(EmbeddedStoreError) -> Page {
        try await range(keys, limit: limit, at: revision, reversed: false)
    }

    /// - Parameter reversed: from the last key to the first.
    public func range(
        _ keys: Keys, limit: Int? = nil, at revision: Int64? = nil, reversed: Bool
    ) async throws(EmbeddedStoreError) -> Page {
        guard limit ?? 1 > 0, revision ?? 1 > 0 else {
            throw EmbeddedStoreError(.invalidArgument, "limit and revision must be positive")
        }
        var request = RangeRequest(keys.range, limit: Int64(limit ?? 0), revision: revision ?? 0)
        request.skipsCount = true
        if reversed { request.sortOrder = .descending }
        return Page(try await handle.read(request), request)
    }

    /// How many of these keys there are, without reading their values.
    public func count(_ keys: Keys, at revision: Int64? = nil) async throws(EmbeddedStoreError)
        -> Int
    {
        guard revision ?? 1 > 0 else {
            throw EmbeddedStoreError(.invalidArgument, "the revision must be positive")
        }
        var request = RangeRequest(keys.range, revision: revision ?? 0)
        request.countOnly = true
        return Int(try await handle.read(request).count)
    }

    /// Returns the new revision, once a majority has the write on disk.
    @discardableResult
    public func put(
        _ key: some KeyConvertible, _ value: some Sequence<UInt8>, lease: Lease? = nil
    ) async throws(EmbeddedStoreError) -> Int64 {
        try await commit([], [.put(key, value, lease: lease)]).revision
    }

    @discardableResult
    public func delete(_ keys: Keys) async throws(EmbeddedStoreError) -> Int64 {
        try await commit([], [.delete(keys)]).revision
    }

    /// Writes only if the key was last written at `revision`, or is absent if that is nil.
    public func compareAndSwap(
        _ key: some KeyConvertible, revision: Int64?, to value: some Sequence<UInt8>,
        lease: Lease? = nil
    ) async throws(EmbeddedStoreError) -> Bool {
        try await commit([.revision(of: key, is: revision)], [.put(key, value, lease: lease)])
            .succeeded
    }

    /// Makes all writes at one revision and returns it, or makes none and returns nil.
    public func transaction(
        if conditions: [Condition] = [], then writes: [Write]
    ) async throws(EmbeddedStoreError) -> Int64? {
        let response: TransactionResponse = try await commit(conditions, writes)
        return response.succeeded ? response.revision : nil
    }

    public func grantLease(seconds: Int) async throws(EmbeddedStoreError) -> Lease {
        Lease(
            id: try await handle.perform {
                try await $0.leaseGrant(id: 0, ttlSeconds: Int64(seconds)).id
            })
    }

    /// Restarts the lease's time.
    public func renew(_ lease: Lease) async throws(EmbeddedStoreError) {
        // A renewal has no deadline of its own on its way to a server.
        _ = try await withTimeout(.seconds(10)).perform {
            try await $0.leaseKeepAlive(id: lease.id)
        }
    }

    /// Ends the lease and deletes its keys.
    public func revoke(_ lease: Lease) async throws(EmbeddedStoreError) {
        try handle.requireNoFence(for: "revoke")
        _ = try await handle.perform { try await $0.leaseRevoke(id: lease.id) }
    }

    /// Discards the history before a revision. See also `keptRevisions` of `open`.
    public func compact(to revision: Int64) async throws(EmbeddedStoreError) {
        try handle.requireNoFence(for: "compact")
        _ = try await handle.perform { try await $0.compact(to: revision) }
    }

    private func commit(
        _ conditions: [Condition], _ writes: [Write]
    ) async throws(EmbeddedStoreError) -> TransactionResponse {
        let request = TransactionRequest(
            compares: conditions.map(\.compare), success: writes.map(\.operation))
        return try await handle.write(request)
    }
}
