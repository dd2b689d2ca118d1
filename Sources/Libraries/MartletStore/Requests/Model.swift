import Store

/// What can be a key: a `String`, as UTF-8, or `[UInt8]`.
public protocol KeyConvertible: Sendable {
    var keyBytes: [UInt8] { get }
}

extension String: KeyConvertible {
    public var keyBytes: [UInt8] { Array(utf8) }
}

extension Array: KeyConvertible where Element == UInt8 {
    public var keyBytes: [UInt8] { self }
}

/// A key with its value at one revision.
public struct Entry: Sendable, Hashable {
    public let keyBytes: [UInt8]
    /// The key as text. Bytes that are not UTF-8 are replaced.
    public let key: String
    public let value: [UInt8]
    /// The revision of the last write. Pass it to `compareAndSwap`.
    public let revision: Int64
    public let createRevision: Int64
    public let lease: Lease?

    public var text: String { String(decoding: value, as: UTF8.self) }

    init(_ stored: KeyValue) {
        keyBytes = stored.key
        key = String(decoding: stored.key, as: UTF8.self)
        value = stored.value
        revision = stored.modRevision
        createRevision = stored.createRevision
        lease = stored.lease == 0 ? nil : Lease(id: stored.lease)
    }

    /// Without the version, which an entry does not have.
    var stored: KeyValue {
        KeyValue(
            key: keyBytes, value: value, createRevision: createRevision, modRevision: revision,
            version: 0, lease: lease?.id ?? 0)
    }
}

/// A set of keys, ordered by their bytes. A string literal is a single key.
public struct Keys: Sendable, ExpressibleByStringInterpolation {
    let range: KeyRange

    /// All empty ranges become one, because etcd's API gives the two lowest ends other meanings.
    init(_ range: KeyRange) {
        self.range = range.isEmpty ? KeyRange(start: [1], end: .before([1])) : range
    }

    public init(stringLiteral key: String) { self = .key(key) }

    public static func key(_ key: some KeyConvertible) -> Keys { Keys(KeyRange.key(key.keyBytes)) }

    public static func prefix(_ prefix: some KeyConvertible) -> Keys {
        prefix.keyBytes.isEmpty ? from("") : Keys(KeyRange.prefix(prefix.keyBytes))
    }

    /// Includes `start` and excludes `end`.
    public static func from<Key: KeyConvertible>(_ start: Key, to end: Key? = nil) -> Keys {
        let bound: KeyRange.End = end.map { .before($0.keyBytes) } ?? .unbounded
        return Keys(KeyRange(start: start.keyBytes.isEmpty ? [0] : start.keyBytes, end: bound))
    }
}

public struct Page: Sendable {
    public let entries: [Entry]
    /// The revision that was read. Read `rest` at it, or watch after it.
    public let revision: Int64
    /// The keys that the limit left out; nil if there are none.
    public let rest: Keys?

    init(_ response: RangeResponse, _ request: RangeRequest) {
        entries = response.keyValues.map(Entry.init)
        revision = request.revision > 0 ? request.revision : response.revision
        rest = (response.more ? response.keyValues.last : nil).map {
            request.sortOrder == .descending
                ? Keys(KeyRange(start: request.range.start, end: .before($0.key)))
                : Keys(KeyRange(start: $0.key + [0], end: request.range.end))
        }
    }
}

/// Keys that are written with a lease are deleted when it expires.
public struct Lease: Sendable, Hashable {
    public let id: Int64

    public init(id: Int64) { self.id = id }
}

/// What must hold for a transaction's writes to happen.
public struct Condition: Sendable {
    let compare: Compare

    /// The key was last written at this revision; nil means that it does not exist.
    public static func revision(of key: some KeyConvertible, is revision: Int64?) -> Condition {
        Condition(compare: Compare(Keys.key(key).range, .equal, .modRevision(revision ?? 0)))
    }

    public static func value(of key: some KeyConvertible, is value: some Sequence<UInt8>)
        -> Condition
    {
        Condition(compare: Compare(Keys.key(key).range, .equal, .value(Array(value))))
    }
}

public struct Write: Sendable {
    let operation: Operation

    public static func put(
        _ key: some KeyConvertible, _ value: some Sequence<UInt8>, lease: Lease? = nil
    )
        -> Write
    {
        Write(
            operation: .put(
                PutRequest(key: key.keyBytes, value: Array(value), lease: lease?.id ?? 0)))
    }

    public static func delete(_ keys: Keys) -> Write {
        Write(operation: .deleteRange(DeleteRangeRequest(keys.range)))
    }
}
