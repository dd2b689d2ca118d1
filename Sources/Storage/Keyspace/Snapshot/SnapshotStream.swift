public import Basics
import LMDB

/// Frames of a snapshot file in order; their concatenation is the file.
///
/// The records of each frame are read in a transaction of their own, so that the writer gets the
/// pages back that it gives up meanwhile: records up to a revision stay as they are, and their
/// removal by a compaction waits until they are read. One thread at a time.
public final class SnapshotStream: @unchecked Sendable {
    // Sendable because LMDB's read transactions may move between threads (MDB_NOTLS), and what
    // changes is behind `isOver`.

    public let header: SnapshotHeader

    /// Entries of one table, of about 256 KiB at most.
    private struct Part {
        var content: Bytes
        var entries: Int
        /// The key of the last entry; nil at the table's end.
        var last: Bytes?
    }

    private enum Phase {
        case header
        case records(after: Bytes?)
        case leases
        case trailer
        case done
    }

    private var transaction: ReadTransaction
    private let isOver = Locked(false)
    private let use: ExclusiveUse = ExclusiveUse()
    /// Of a keyspace that may stop meanwhile; nil where another process may write, which would not
    /// wait with a compaction: then all is read in one transaction.
    private let pool: ReaderPool?
    /// By which the pool knows it.
    private let number: Int
    private let tables: Tables
    private let stored: StoredState
    private var phase = Phase.header
    private var writer = ChunkedWriter(SnapshotFormat.kind)
    /// Those of the beginning, as they change; the last part first.
    private var leases: [Part] = []

    init(
        _ transaction: consuming ReadTransaction, _ tables: Tables, clusterID: UInt64,
        createdMilliseconds: UInt64, of pool: ReaderPool? = nil, number: Int = 0
    ) throws(KeyspaceError) {
        let view = try unsafe StateView(transaction.view, tables)
        stored = view.stored
        let keys = try lmdb { () throws(LMDBError) in
            unsafe try view.transaction.statistics(of: tables.current).entries
        }
        header = SnapshotHeader(
            clusterID: clusterID, view.state,
            membership: try view.blob(Keyspace.membershipName) ?? [],
            auth: try view.blob(Keyspace.authName) ?? [],
            createdMilliseconds: createdMilliseconds,
            keys: UInt64(keys))
        var part = try Self.collect(.leases, after: nil, view, tables)
        leases = [part]
        while let last = part.last {
            part = try Self.collect(.leases, after: last, view, tables)
            leases.append(part)
        }
        leases.reverse()
        if pool != nil { transaction.reset() }
        self.transaction = transaction
        self.pool = pool
        self.number = number
        self.tables = tables
    }

    deinit { end() }

    /// Lets go of the file, as soon as the frame is made that is being made.
    func end() {
        let isFirst = isOver.withLock { isOver in
            if isOver { return false }
            isOver = true
            transaction.end()
            return true
        }
        if isFirst { pool?.streamEnded(number) }
    }

    /// The next frame, of about 256 KiB at most; nil after the last. An entry that fails its
    /// checksum ends the stream with an error: damage does not spread.
    public func next() throws(KeyspaceError) -> Bytes? {
        use.begin()
        defer { use.end() }
        if isDone { return nil }
        let frame = try isOver.withLock { isOver throws(KeyspaceError) in
            if isOver { throw .closed }
            return try nextFrame()
        }
        // What the frames are written to is synced next, which takes long on a busy disk.
        if isDone { end() }
        return frame
    }

    private var isDone: Bool { if case .done = phase { true } else { false } }

    private func nextFrame() throws(KeyspaceError) -> Bytes? {
        while true {
            let part: Part
            switch phase {
            case .header:
                phase = .records(after: nil)
                return writer.header(SnapshotFormat.encode(header, stored))
            case .records(let after):
                part = try collectRecords(after: after)
                phase = part.last.map { .records(after: $0) } ?? .leases
            case .leases:
                guard let next = leases.popLast() else {
                    phase = .trailer
                    continue
                }
                part = next
            case .trailer:
                phase = .done
                return writer.trailer()
            case .done: return nil
            }
            if !part.content.isEmpty {
                return try writer.chunk(part.content, entries: part.entries)
            }
        }
    }

    private func collectRecords(after: Bytes?) throws(KeyspaceError) -> Part {
        guard let pool else { return try collectRecords(after) }
        try lmdb { () throws(LMDBError) in try transaction.renew() }
        defer { transaction.reset() }
        let part = try pool.noting { () throws(KeyspaceError) in try collectRecords(after) }
        // The last record is where the next part is looked for.
        let last = part.last.flatMap { key in unsafe withRaw(key) { unsafe RecordKey($0) } }
        pool.stream(number, passed: last.map { $0.position.revision - 1 } ?? .max)
        return part
    }

    private func collectRecords(_ after: Bytes?) throws(KeyspaceError) -> Part {
        let view = unsafe StateView(transaction.view, tables, stored)
        return try Self.collect(.records, after: after, view, tables)
    }

    /// Entries after a key until a part is full, records up to the revision of the view's state.
    private static func collect(
        _ table: SnapshotFormat.Table, after: Bytes?, _ view: StateView, _ tables: Tables
    ) throws(KeyspaceError) -> Part {
        let cursor = unsafe try view.cursor(table == .records ? tables.records : tables.leases)
        var writer = ByteWriter(reserving: ChunkedFile.chunkBytes + 4096)
        var entries = 0
        var next = unsafe try first(after: after, cursor, table)
        while let found = unsafe next {
            if table == .records, let key = unsafe RecordKey(found.key),
                key.position.revision > view.state.revision
            {
                break
            }
            unsafe try verify(found, table, view)
            let (key, value) = unsafe (Bytes(found.key), Bytes(found.value))
            writer.write(table.rawValue)
            writer.writeCounted(key)
            writer.writeCounted(value)
            entries += 1
            if writer.count >= ChunkedFile.chunkBytes {
                return Part(content: writer.bytes, entries: entries, last: key)
            }
            unsafe next = try cursor.next(after: found.key)
        }
        return Part(content: writer.bytes, entries: entries)
    }

    private static func first(
        after key: Bytes?, _ cursor: borrowing TableCursor, _ table: SnapshotFormat.Table
    ) throws(KeyspaceError) -> Cursor.Entry? {
        guard let key else { return unsafe try cursor.first() }
        return unsafe try withRaw(key) { raw throws(KeyspaceError) in
            // It was the last of the part before.
            guard let found = unsafe try cursor.seek(atLeast: raw),
                unsafe found.key.elementsEqual(raw)
            else {
                throw unsafe KeyspaceError(
                    damaged: table == .records ? .records : .leases, raw, "the entry is gone")
            }
            return unsafe try cursor.next()
        }
    }

    private static func verify(
        _ entry: Cursor.Entry, _ table: SnapshotFormat.Table, _ view: StateView
    ) throws(KeyspaceError) {
        guard table == .records else {
            guard let id = unsafe LeaseEntry.id(of: entry.key) else {
                throw unsafe KeyspaceError(damaged: .leases, entry.key, "not a lease id")
            }
            _ = try LeaseEntry(decoding: unsafe Bytes(entry.value), id: id)
            return
        }
        guard let recordKey = unsafe RecordKey(entry.key) else {
            throw unsafe KeyspaceError(damaged: .records, entry.key, "not a record's key")
        }
        guard unsafe view.isIntact(entry.value, recordKey) else {
            throw StateView.damaged(recordKey)
        }
    }
}

extension Keyspace {
    /// A consistent copy of the state as it is now, to be pulled frame by frame; does not hold
    /// up `apply`.
    ///
    /// - Parameter createdMilliseconds: the time now, since 1970; it stands in the header.
    public func snapshot(
        clusterID: UInt64, createdMilliseconds: UInt64 = 0
    ) throws(KeyspaceError) -> SnapshotStream {
        try readers.stream { transaction, number throws(KeyspaceError) in
            try SnapshotStream(
                transaction, readers.tables, clusterID: clusterID,
                createdMilliseconds: createdMilliseconds, of: readers, number: number)
        }
    }
}
