package import Basics

/// One change as the record table has it.
package struct Record: Sendable {
    package var position: RecordPosition
    package var header: RecordHeader
    package var key: Bytes
    /// Empty unless it was asked for, and for deletes.
    var value: Bytes

    /// The end of the commit that the record belongs to; it was looked at when it was read.
    var commitEnd: Int64 { position.revision + Int64(header.following) }

    package var keyValue: KeyValue {
        KeyValue(
            key: key, value: value, createRevision: header.createRevision,
            modRevision: position.revision, version: header.version, lease: header.lease)
    }
}

extension StateView {
    /// Decodes and verifies a first chunk.
    func header(
        _ chunk: UnsafeRawBufferPointer, _ key: RecordKey
    ) throws(KeyspaceError) -> RecordHeader {
        if unsafe chunk.count >= RecordHeader.bytes && Self.isIntact(chunk, key) {
            let header = unsafe chunk.loadUnaligned(as: RecordHeader.self)
            let content = min(header.contentBytes, RecordHeader.firstContentBytes)
            if chunk.count == RecordHeader.bytes + content, header.isDelta == key.isDelta,
                header.hasCommitEnd(at: key.position.revision)
            {
                return header
            }
        }
        throw Self.damaged(key)
    }

    static func isIntact(_ chunk: UnsafeRawBufferPointer, _ key: RecordKey) -> Bool {
        guard RecordHeader.checksumBytes...RecordHeader.chunkBytesMax ~= chunk.count else {
            return false
        }
        let start = unsafe withUnsafeBytes(of: key) { unsafe CRC32C.checksum($0) }
        let body = unsafe UnsafeRawBufferPointer(
            rebasing: chunk[RecordHeader.checksumBytes...])
        return unsafe CRC32C.checksum(body, continuing: start)
            == chunk.loadUnaligned(as: UInt32.self)
    }

    static func damaged(
        _ key: RecordKey, _ reason: String = "the chunk fails its checksum"
    ) -> KeyspaceError {
        var failure = unsafe withUnsafeBytes(of: key) { raw in
            unsafe KeyspaceError(damaged: .records, raw, reason)
        }
        failure.message =
            "table records, revision \(key.position.revision).\(key.position.sub),"
            + " chunk \(key.chunk): \(reason)"
        return failure
    }

    /// Calls `body` with the first chunk of the full or the delta record at a position.
    @inline(__always)
    private func withFirstChunk<Value>(
        at position: RecordPosition,
        _ body: (UnsafeRawBufferPointer, RecordKey) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value? {
        let (full, delta) = (RecordKey(position), RecordKey(position, isDelta: true))
        let found: Value? = unsafe try withChunk(full) { chunk throws(KeyspaceError) -> Value in
            unsafe try body(chunk, full)
        }
        if let found { return found }
        return unsafe try withChunk(delta) { chunk throws(KeyspaceError) -> Value in
            unsafe try body(chunk, delta)
        }
    }

    /// How the record at a position begins; nil when there is none.
    func header(at position: RecordPosition) throws(KeyspaceError) -> RecordHeader? {
        unsafe try withFirstChunk(at: position) { chunk, recordKey throws(KeyspaceError) in
            unsafe try header(chunk, recordKey)
        }
    }

    /// The record at a position; nil when there is none.
    package func record(
        at position: RecordPosition, withValue: Bool = true
    ) throws(KeyspaceError) -> Record? {
        unsafe try withFirstChunk(at: position) { chunk, recordKey throws(KeyspaceError) in
            unsafe try decode(chunk, recordKey, withValue: withValue)
        }
    }

    /// A record and the hash of its chunks. The value of a delta record is its `RecordDelta`.
    func asStored(
        at position: RecordPosition
    ) throws(KeyspaceError) -> (record: Record, hash: UInt64)? {
        unsafe try withFirstChunk(at: position) {
            chunk, recordKey throws(KeyspaceError) -> (record: Record, hash: UInt64) in
            var record = unsafe try decode(chunk, recordKey, withValue: false)
            var hash = RecordHash(position)
            let range: Range<Int> = record.key.count..<record.header.contentBytes
            record.value = unsafe try content(range, chunk, recordKey, &hash)
            return (record, hash.value)
        }
    }

    /// Decodes a record from its first chunk, and fetches the others that it needs.
    package func decode(
        _ chunk: UnsafeRawBufferPointer, _ recordKey: RecordKey, withValue: Bool
    ) throws(KeyspaceError) -> Record {
        let header = unsafe try header(chunk, recordKey)
        if withValue, header.isDelta { return try expandDelta(at: recordKey.position).record }
        let keyBytes = Int(header.keyBytes)
        var hash = RecordHash(recordKey.position)
        let key = unsafe try content(0..<keyBytes, chunk, recordKey, &hash)
        var value = Bytes()
        if withValue, header.valueBytes > 0 {
            unsafe value = try content(keyBytes..<header.contentBytes, chunk, recordKey, &hash)
        }
        return Record(position: recordKey.position, header: header, key: key, value: value)
    }

    /// Only the value of a put, which the index says exists and is this one.
    func value(of entry: IndexEntry) throws(KeyspaceError) -> Bytes {
        let recordKey = RecordKey(entry.position)
        let value: Bytes? = unsafe try withChunk(recordKey) { first throws(KeyspaceError) in
            let header = unsafe try header(first, recordKey)
            var hash = RecordHash(entry.position)
            let value = unsafe try content(
                Int(header.keyBytes)..<header.contentBytes, first, recordKey, &hash)
            try check(hash.value, of: entry)
            return value
        }
        guard let value else { return try valueOfDelta(entry) }
        return value
    }

    private func valueOfDelta(_ entry: IndexEntry) throws(KeyspaceError) -> Bytes {
        let (record, whole) = try expandDelta(at: entry.position)
        try check(whole.hash, of: entry)
        return record.value
    }

    /// The same in parts, which last for the visit. The last is out before it is known whether the
    /// record is the one of the index: whoever gets an error forgets them.
    func visitValue(
        of entry: IndexEntry, _ records: inout TableCursor,
        _ visit: (UnsafeRawBufferPointer) -> Void
    ) throws(KeyspaceError) {
        guard unsafe try !visitFullValue(of: entry, &records, visit) else { return }
        let value: Bytes = try valueOfDelta(entry)
        if !value.isEmpty { unsafe value.withUnsafeBytes { unsafe visit($0) } }
    }

    /// The same in parts that last as long as the view. Nil if they are not all stored plainly, or
    /// are damaged, which another way of reading them reports.
    func lastingParts(of entry: IndexEntry) -> [UnsafeRawBufferPointer]? {
        var plain: StateView = self
        plain.stored.hasPacked = false
        guard var records = unsafe try? cursor(tables.records) else { return nil }
        var parts: [UnsafeRawBufferPointer] = unsafe []
        unsafe parts.reserveCapacity(
            RecordHeader.chunks(ofContentBytes: Int(entry.valueBytes)) + 1)
        let isFound: Bool? = unsafe try? plain.visitFullValue(of: entry, &records) {
            unsafe parts.append($0)
        }
        return unsafe isFound == true ? parts : nil
    }

    /// Returns false if there is no full record.
    private func visitFullValue(
        of entry: IndexEntry, _ records: inout TableCursor,
        _ visit: (UnsafeRawBufferPointer) -> Void
    ) throws(KeyspaceError) -> Bool {
        let recordKey = RecordKey(entry.position)
        let chunk = unsafe try withRaw(of: recordKey) { raw throws(KeyspaceError) in
            unsafe try records.find(raw)
        }
        let found: Void? = unsafe try withChunk(recordKey, plain: chunk) {
            first throws(KeyspaceError) in
            let header = unsafe try header(first, recordKey)
            guard header.valueBytes == entry.valueBytes else { throw Self.notIndexed(recordKey) }
            var hash = RecordHash(entry.position)
            unsafe try visitContent(
                Int(header.keyBytes)..<header.contentBytes, first, recordKey, &hash, visit)
            try check(hash.value, of: entry)
        }
        return found != nil
    }

    private func check(_ hash: UInt64, of entry: IndexEntry) throws(KeyspaceError) {
        guard entry.recordHash == hash || entry.recordHash == IndexEntry.unknownHash else {
            throw Self.notIndexed(RecordKey(entry.position))
        }
    }

    private static func notIndexed(_ key: RecordKey) -> KeyspaceError {
        damaged(key, "the record is not the one of the index")
    }

    /// The hash of the record that an entry stands for.
    func hash(of entry: IndexEntry) throws(KeyspaceError) -> UInt64 {
        guard entry.recordHash == IndexEntry.unknownHash else { return entry.recordHash }
        guard let (_, hash) = try hashed(at: entry.position) else {
            throw Self.damaged(RecordKey(entry.position), "the record is missing")
        }
        return hash
    }

    /// A whole record, verified, and its hash; nil when there is none.
    func hashed(
        at position: RecordPosition
    ) throws(KeyspaceError) -> (record: Record, hash: UInt64)? {
        let recordKey = RecordKey(position)
        let full: (record: Record, hash: UInt64)? = unsafe try withChunk(recordKey) {
            chunk throws(KeyspaceError) -> (record: Record, hash: UInt64) in
            let record = unsafe try decode(chunk, recordKey, withValue: false)
            var hash = RecordHash(position)
            let end = record.header.contentBytes
            _ = unsafe try content(end..<end, chunk, recordKey, &hash)
            return (record, hash.value)
        }
        if let full { return full }
        // Not expanded, so that a scrub costs what the file holds.
        guard var record: Record = try asStored(at: position)?.record else { return nil }
        let delta = try RecordDelta(decoding: record)
        guard try header(at: delta.base) != nil else { throw record.missingBase }
        record.value = []
        return (record, delta.recordHash)
    }

    /// Copies a part of the content from the map.
    private func content(
        _ range: Range<Int>, _ first: UnsafeRawBufferPointer, _ recordKey: RecordKey,
        _ hash: inout RecordHash
    ) throws(KeyspaceError) -> Bytes {
        var failure: KeyspaceError?
        let copy = unsafe Bytes(unsafeUninitializedCapacity: range.count) { buffer, count in
            do throws(KeyspaceError) {
                unsafe try visitContent(range, first, recordKey, &hash) { part in
                    unsafe UnsafeMutableRawBufferPointer(
                        rebasing: UnsafeMutableRawBufferPointer(buffer)[count...]
                    ).copyMemory(from: part)
                    count += part.count
                }
            } catch { failure = error }
        }
        if let failure { throw failure }
        return copy
    }

    /// Visits the parts of a part of the content, which is the key and the value behind it, and
    /// verifies all chunks up to there. The first one is verified.
    private func visitContent(
        _ range: Range<Int>, _ first: UnsafeRawBufferPointer, _ recordKey: RecordKey,
        _ hash: inout RecordHash, _ visit: (UnsafeRawBufferPointer) -> Void
    ) throws(KeyspaceError) {
        let total = unsafe first.loadUnaligned(as: RecordHeader.self).contentBytes
        var offset = unsafe Self.take(first, from: RecordHeader.bytes, at: 0, range, &hash, visit)
        guard offset < range.upperBound else { return }
        var chunks = unsafe ChunkRun(try cursor(tables.records))
        var number: UInt32 = 0
        while offset < range.upperBound {
            number += 1
            let key = RecordKey(recordKey.position, chunk: number, isDelta: recordKey.isDelta)
            let start = RecordHeader.checksumBytes
            let expected = min(total - offset, RecordHeader.laterContentBytes) + start
            let plain = unsafe try chunks.find(key)
            let end: Int? = unsafe try withChunk(key, plain: plain) { chunk throws(KeyspaceError) in
                guard chunk.count == expected, unsafe Self.isIntact(chunk, key) else {
                    throw Self.damaged(key)
                }
                return unsafe Self.take(chunk, from: start, at: offset, range, &hash, visit)
            }
            guard let end else { throw Self.damaged(key, "the chunk is missing") }
            offset = end
        }
    }

    /// Hashes a verified chunk, whose bytes from `start` on are the content from `offset` on, and
    /// visits what it has of `range`. Returns where the next chunk's content begins.
    private static func take(
        _ chunk: UnsafeRawBufferPointer, from start: Int, at offset: Int, _ range: Range<Int>,
        _ hash: inout RecordHash, _ visit: (UnsafeRawBufferPointer) -> Void
    ) -> Int {
        unsafe hash.add(checksum: chunk.loadUnaligned(as: UInt32.self), count: chunk.count)
        let end = offset + chunk.count - start
        let low = max(range.lowerBound, offset) - offset + start
        let high = min(range.upperBound, end) - offset + start
        if low < high { unsafe visit(UnsafeRawBufferPointer(rebasing: chunk[low..<high])) }
        return end
    }
}
