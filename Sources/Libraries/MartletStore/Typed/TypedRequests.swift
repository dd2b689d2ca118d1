extension KeyValueStore {
    /// Nil if the key is absent.
    public func get<Value>(
        _ key: TypedKey<Value>, at revision: Int64? = nil
    ) async throws -> Value? {
        try await get(key.keyBytes, at: revision).map { try key.codec.decode($0.value) }
    }

    /// In the order of the IDs.
    public func range<ID, Value>(
        _ prefix: KeyPrefix<ID, Value>, limit: Int? = nil, at revision: Int64? = nil,
        reversed: Bool = false
    ) async throws -> [TypedEntry<ID, Value>] {
        try await range(prefix.keys, limit: limit, at: revision, reversed: reversed).entries
            .map(prefix.decode)
    }

    /// Returns the new revision.
    @discardableResult
    public func put<Value>(
        _ key: TypedKey<Value>, _ value: Value, lease: Lease? = nil
    ) async throws -> Int64 {
        try await put(key.keyBytes, try key.codec.encode(value), lease: lease)
    }

    @discardableResult
    public func delete<Value>(_ key: TypedKey<Value>) async throws(EmbeddedStoreError) -> Int64 {
        try await delete(key.keys)
    }
}

extension Transaction {
    public mutating func get<Value>(_ key: TypedKey<Value>) async throws -> Value? {
        try await get(key.keyBytes).map { try key.codec.decode($0.value) }
    }

    public mutating func range<ID, Value>(
        _ prefix: KeyPrefix<ID, Value>, limit: Int? = nil, reversed: Bool = false
    ) async throws -> [TypedEntry<ID, Value>] {
        try await range(prefix.keys, limit: limit, reversed: reversed).map(prefix.decode)
    }

    public mutating func put<Value>(
        _ key: TypedKey<Value>, _ value: Value, lease: Lease? = nil
    ) throws {
        put(key.keyBytes, try key.codec.encode(value), lease: lease)
    }

    public mutating func delete<Value>(_ key: TypedKey<Value>) { delete(key.keys) }
}

extension Write {
    public static func put<Value>(
        _ key: TypedKey<Value>, _ value: Value, lease: Lease? = nil
    ) throws -> Write {
        .put(key.keyBytes, try key.codec.encode(value), lease: lease)
    }
}
