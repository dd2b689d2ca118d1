import Basics
import LMDB

/// An entry of `records` or `packed` as it lies in the map.
@unsafe package struct StoredChunk {
    package var key: UnsafeRawBufferPointer
    var stored: UnsafeRawBufferPointer
    var isPacked: Bool

    /// Calls `body` with the chunk as `records` has it; the bytes last for the call.
    package func withPlain<Value>(
        _ body: (UnsafeRawBufferPointer) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value {
        guard unsafe isPacked else { return unsafe try body(stored) }
        return unsafe try withRaw(try unpacked(), body)
    }

    func unpacked() throws(KeyspaceError) -> Bytes {
        if let chunk: Bytes = unsafe PackedChunk.unpack(stored, under: key) { return chunk }
        let reason: String = "the packed chunk fails its checksum"
        throw unsafe RecordKey(key).map { StateView.damaged($0, reason) }
            ?? KeyspaceError(damaged: .records, key, reason)
    }
}

/// Walks `records` and `packed` together, in the order of their keys.
@unsafe package struct RecordCursor: ~Copyable {
    private var plain: TableCursor
    private var packed: TableCursor?
    private var nextPlain: Cursor.Entry?
    private var nextPacked: Cursor.Entry?

    /// Stands before the first key that is at least `start`; without it, before all.
    package init(_ view: StateView, from start: RecordKey?) throws(KeyspaceError) {
        var plain = unsafe try view.cursor(view.tables.records)
        let firstPlain = unsafe try Self.first(&plain, from: start)
        var packed: TableCursor? = nil
        var firstPacked: Cursor.Entry?
        if let database: Database = view.packedTable {
            var cursor = unsafe try view.cursor(database)
            unsafe firstPacked = try Self.first(&cursor, from: start)
            unsafe packed = .some(cursor)
        }
        unsafe self.plain = plain
        unsafe self.packed = packed
        unsafe (nextPlain, nextPacked) = unsafe (firstPlain, firstPacked)
    }

    private static func first(
        _ cursor: inout TableCursor, from start: RecordKey?
    ) throws(KeyspaceError) -> Cursor.Entry? {
        guard let start else { return unsafe try cursor.first() }
        return unsafe try withRaw(of: start) { raw throws(KeyspaceError) in
            unsafe try cursor.seek(atLeast: raw)
        }
    }

    package mutating func next() throws(KeyspaceError) -> StoredChunk? {
        if let entry = unsafe nextPacked,
            unsafe nextPlain.map({ unsafe !sortsBefore($0.key, entry.key) }) ?? true
        {
            if let other = unsafe nextPlain, unsafe !sortsBefore(entry.key, other.key) {
                throw unsafe KeyspaceError(damaged: .records, entry.key, "both packed and plain")
            }
            unsafe nextPacked = try packed?.next(after: entry.key)
            return unsafe StoredChunk(key: entry.key, stored: entry.value, isPacked: true)
        }
        guard let entry = unsafe nextPlain else { return nil }
        unsafe nextPlain = try plain.next(after: entry.key)
        return unsafe StoredChunk(key: entry.key, stored: entry.value, isPacked: false)
    }
}

extension StateView {
    /// Nil while nothing has been packed, which saves the search.
    var packedTable: Database? { stored.hasPacked ? tables.packed : nil }

    /// Calls `body` with a chunk from either table, whose bytes last for the call. Returns nil if
    /// there is none.
    @inline(__always)
    func withChunk<Value>(
        _ key: RecordKey, _ body: (UnsafeRawBufferPointer) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value? {
        let plain = unsafe try withRaw(of: key) { raw throws(KeyspaceError) in
            unsafe try get(raw, in: tables.records)
        }
        return unsafe try withChunk(key, plain: plain, body)
    }

    /// The same for a caller that has searched `records`.
    @inline(__always)
    func withChunk<Value>(
        _ key: RecordKey, plain: UnsafeRawBufferPointer?,
        _ body: (UnsafeRawBufferPointer) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value? {
        if let plain = unsafe plain { return unsafe try body(plain) }
        guard let chunk: Bytes = try unpackedChunk(key) else { return nil }
        return unsafe try withRaw(chunk, body)
    }

    private func unpackedChunk(_ key: RecordKey) throws(KeyspaceError) -> Bytes? {
        guard let table: Database = packedTable else { return nil }
        return unsafe try withRaw(of: key) { raw throws(KeyspaceError) -> Bytes? in
            guard let value = unsafe try get(raw, in: table) else { return nil }
            return unsafe try StoredChunk(key: raw, stored: value, isPacked: true).unpacked()
        }
    }
}
