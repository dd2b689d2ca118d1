/// A key that knows the type of its value.
///
/// ```swift
/// let counter = TypedKey<Int>("counter")
/// try await store.put(counter, 1)
/// ```
public struct TypedKey<Value>: Sendable {
    public let keyBytes: [UInt8]
    public let codec: ValueCodec<Value>

    public init(_ key: some KeyConvertible, codec: ValueCodec<Value>) {
        (keyBytes, self.codec) = (key.keyBytes, codec)
    }

    /// The value is stored as JSON.
    public init(_ key: some KeyConvertible) where Value: Codable & SendableMetatype {
        self.init(key, codec: .json)
    }

    /// This key alone, for a watch or a deletion.
    public var keys: Keys { .key(keyBytes) }
}

/// All keys that begin alike, continue with an ID, and have values of one type.
///
/// ```swift
/// let jobs = KeyPrefix<Int, Job>("jobs/")
/// try await store.put(jobs[7], job)
/// let oldest = try await store.range(jobs, limit: 1).first
/// ```
public struct KeyPrefix<ID: KeyID, Value>: Sendable {
    public let prefixBytes: [UInt8]
    public let codec: ValueCodec<Value>

    public init(_ prefix: some KeyConvertible, codec: ValueCodec<Value>) {
        (prefixBytes, self.codec) = (prefix.keyBytes, codec)
    }

    /// The values are stored as JSON.
    public init(_ prefix: some KeyConvertible) where Value: Codable & SendableMetatype {
        self.init(prefix, codec: .json)
    }

    public subscript(id: ID) -> TypedKey<Value> { TypedKey(prefixBytes + id.idBytes, codec: codec) }

    /// All its keys, for a watch, a count, a deletion or a read in pages.
    public var keys: Keys { .prefix(prefixBytes) }

    /// Throws a `DecodingError` that names the key, unless both its ID and its value can be read.
    public func decode(_ entry: Entry) throws -> TypedEntry<ID, Value> {
        func failure(_ reason: String, _ cause: (any Error)? = nil) -> DecodingError {
            .dataCorrupted(
                .init(
                    codingPath: [], debugDescription: "the key \(entry.key) \(reason)",
                    underlyingError: cause))
        }
        guard entry.keyBytes.starts(with: prefixBytes),
            let id = ID(idBytes: Array(entry.keyBytes.dropFirst(prefixBytes.count)))
        else { throw failure("is not the prefix and an ID of the type \(ID.self)") }
        do {
            return TypedEntry(id: id, value: try codec.decode(entry.value), entry: entry)
        } catch {
            throw failure("has no value of the type \(Value.self)", error)
        }
    }
}

/// An entry below a `KeyPrefix`, decoded.
public struct TypedEntry<ID: KeyID, Value> {
    public let id: ID
    public let value: Value
    /// The entry as it is stored, with its revisions and its lease.
    public let entry: Entry
}

extension TypedEntry: Sendable where Value: Sendable {}
