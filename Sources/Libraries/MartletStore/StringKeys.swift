// Release 0.3 declared these for `String`. A generic function cannot stand in for them everywhere,
// for instance as a function value.

extension EmbeddedStore {
    /// Reads a key now, or at an earlier revision.
    public func get(
        _ key: String, at revision: Int64? = nil
    ) async throws(EmbeddedStoreError) -> Entry? {
        try await get(key.keyBytes, at: revision)
    }

    /// Writes the key, and returns the new revision.
    @discardableResult
    public func put(
        _ key: String, _ value: some Sequence<UInt8>, lease: Lease? = nil
    ) async throws(EmbeddedStoreError) -> Int64 {
        try await put(key.keyBytes, value, lease: lease)
    }

    /// Writes only if the key was last written at `revision`, or is absent if that is nil.
    public func compareAndSwap(
        _ key: String, revision: Int64?, to value: some Sequence<UInt8>, lease: Lease? = nil
    ) async throws(EmbeddedStoreError) -> Bool {
        try await compareAndSwap(key.keyBytes, revision: revision, to: value, lease: lease)
    }
}

extension Keys {
    /// This key alone.
    public static func key(_ key: String) -> Keys { .key(key.keyBytes) }

    /// The keys that begin with `prefix`.
    public static func prefix(_ prefix: String) -> Keys { .prefix(prefix.keyBytes) }

    /// Includes `start` and excludes `end`.
    public static func from(_ start: String, to end: String? = nil) -> Keys {
        .from(start.keyBytes, to: end?.keyBytes)
    }
}

extension Condition {
    /// The key was last written at this revision; nil means that it does not exist.
    public static func revision(of key: String, is revision: Int64?) -> Condition {
        .revision(of: key.keyBytes, is: revision)
    }

    /// The key exists and has this value.
    public static func value(of key: String, is value: some Sequence<UInt8>) -> Condition {
        .value(of: key.keyBytes, is: value)
    }
}

extension Write {
    /// Sets the key. With a lease, the key is deleted when the lease ends.
    public static func put(
        _ key: String, _ value: some Sequence<UInt8>, lease: Lease? = nil
    ) -> Write {
        .put(key.keyBytes, value, lease: lease)
    }
}
