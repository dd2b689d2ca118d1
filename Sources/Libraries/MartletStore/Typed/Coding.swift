import FoundationEssentials

extension Entry {
    /// The value, which is JSON, as this type. Throws a `DecodingError` if it is not one.
    public func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        try JSONDecoder().decode(type, from: Data(value))
    }
}

/// JSON with sorted keys.
func encoded(_ value: some Encodable) throws -> [UInt8] {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    return Array(try encoder.encode(value))
}

extension Write {
    /// Writes the value as JSON.
    public static func put(
        _ key: some KeyConvertible, encoding value: some Encodable, lease: Lease? = nil
    ) throws -> Write {
        .put(key, try encoded(value), lease: lease)
    }
}

extension KeyValueStore {
    /// Reads a value that is JSON; nil if the key is absent.
    public func get<Value: Decodable>(
        _ key: some KeyConvertible, as type: Value.Type, at revision: Int64? = nil
    ) async throws -> Value? {
        try await get(key, at: revision)?.decode(type)
    }

    /// Writes the value as JSON, and returns the new revision.
    @discardableResult
    public func put(
        _ key: some KeyConvertible, encoding value: some Encodable, lease: Lease? = nil
    ) async throws -> Int64 {
        try await put(key, try encoded(value), lease: lease)
    }
}
