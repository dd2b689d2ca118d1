import FoundationEssentials

extension Entry {
    /// The value, which is JSON, as this type. Throws `invalidValue` if it is not one.
    public func decode<Value: Decodable>(_ type: Value.Type) throws(EmbeddedStoreError) -> Value {
        do {
            return try JSONDecoder().decode(type, from: Data(value))
        } catch {
            throw EmbeddedStoreError(.invalidValue, "the value of \(key) is no \(type): \(error)")
        }
    }
}

/// JSON with sorted keys.
func encoded(_ value: some Encodable) throws(EmbeddedStoreError) -> [UInt8] {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    do {
        return Array(try encoder.encode(value))
    } catch {
        throw EmbeddedStoreError(.invalidValue, "the value cannot be JSON: \(error)")
    }
}

extension Write {
    /// Writes the value as JSON.
    public static func put(
        _ key: some KeyConvertible, encoding value: some Encodable, lease: Lease? = nil
    ) throws(EmbeddedStoreError) -> Write {
        .put(key, try encoded(value), lease: lease)
    }
}

extension EmbeddedStore {
    /// Reads a value that is JSON; nil if the key is absent.
    public func get<Value: Decodable>(
        _ key: some KeyConvertible, as type: Value.Type, at revision: Int64? = nil
    ) async throws(EmbeddedStoreError) -> Value? {
        try await get(key, at: revision)?.decode(type)
    }

    /// Writes the value as JSON, and returns the new revision.
    @discardableResult
    public func put(
        _ key: some KeyConvertible, encoding value: some Encodable, lease: Lease? = nil
    ) async throws(EmbeddedStoreError) -> Int64 {
        try await put(key, try encoded(value), lease: lease)
    }
}
