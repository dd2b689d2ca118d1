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

    /// Entries of one table.
    private struct Part {
        var content: SnapshotContent
        /// The key of the last entry; nil at the table's end.
        var last: Bytes?

        var lastRecord: RecordKey? {
            last.flatMap { key in unsafe withRaw(key) { unsafe RecordKey($0) } }
        }
    }

    /// A part that is being filled.
    private struct PartWriter {
        private var content: SnapshotContent = SnapshotContent()

        var lastPart: Part { Part(content: content) }

        /// Returns the part once it is full.
        mutating func add(_ table: SnapshotFormat.Table, _ key: Bytes, _ value: Bytes) -> Part? {
            content.add(table, key, value)
            return content.isFull ? Part(content: content, last: key) : nil
        }
    }

    private enum Phase {
        case header
        case records(after: RecordKey?)
        case leases
        case trailer
        case done
    }

    /// Calls its argument with the tables. Dropping it lets go of the file.
    package typealias Source = (
        (StateView) throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) -> Void

    /// Nil once the stream is over.
    private var source: Source?
    private let isOver = Locked(false)
    private let use: ExclusiveUse = ExclusiveUse()
    /// Of a keyspace that may stop meanwhile; nil where another process may write, which would not
    /// wait with a compaction: then all is read in one transaction.
    private let pool: ReaderPool?
    /// By which the pool knows it.
    private let number: Int
    private let stored: StoredState
    private var phase = Phase.header
    private var writer: ChunkedWriter
    /// Those of the beginning, as they change; the last part first.
    private var leases: [Part] = []

    /// Streams a state that belongs to no reader pool, and that `source` shows on every call.
    package convenience init(
        _ source: @escaping Source, clusterID: UInt64, createdMilliseconds: UInt64
    ) throws(KeyspaceError) {
        try self.init(
            source, clusterID: clusterID, createdMilliseconds: createdMilliseconds, of: nil)
    }

    init(
        _ source: @escaping Source, clusterID: UInt64, createdMilliseconds: UInt64,
        of pool: ReaderPool?, number: Int = 0, version: UInt32? = nil
    ) throws(KeyspaceError) {
        writer = ChunkedWriter(SnapshotFormat.kind, version: version)
        (header, stored, leases) = try Self.read(source) { view throws(KeyspaceError) in
            let keys = try lmdb { () throws(LMDBError) in
                unsafe try view.transaction.entries(of: view.tables.current)
            }
            let header = SnapshotHeader(
                clusterID: clusterID, view.state,
                membership: try view.blob(Keyspace.membershipName) ?? [],
                auth: try view.blob(Keyspace.authName) ?? [],
                createdMilliseconds: createdMilliseconds,
                keys: UInt64(keys))
            var leases: [Part] = [try Self.collectLeases(after: nil, view)]
            while let last = leases.last?.last {
                leases.append(try Self.collectLeases(after: last, view))
            }
            return (header, view.stored, leases.reversed())
        }
        self.source = source
        self.pool = pool
        self.number = number
    }

    private static func read<Value>(
        _ source: Source?, _ body: (StateView) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value {
        var value: Value?
        try source? { view throws(KeyspaceError) in value = try body(view) }
        guard let value else { throw .closed }
        return value
    }

    deinit { end() }

    /// Lets go of the file, as soon as the frame is made that is being made.
    func end() {
        let isFirst = isOver.withLock { isOver in
            if isOver { return false }
            isOver = true
            source = nil
            return true
        }
        if isFirst { pool?.streamEnded(number) }
    }

    /// The next frame, of about 8 MiB at most; nil after the last. An entry that fails its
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
                phase = part.lastRecord.map { .records(after: $0) } ?? .leases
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
            if part.content.entries > 0 { return try part.content.frame(&writer) }
        }
    }

    private func collectRecords(after: RecordKey?) throws(KeyspaceError) -> Part {
        let part: Part = try Self.read(source) { view throws(KeyspaceError) in
            try collectRecords(after, unsafe StateView(view.transaction, view.tables, stored))
        }
        // The last record is where the next part is looked for.
        pool?.stream(number, passed: part.lastRecord.map { $0.position.revision - 1 } ?? .max)
        return part
    }

    /// Chunks after a key until a part is full, up to the snapshot's revision. All are plain.
    private func collectRecords(
        _ after: RecordKey?, _ view: StateView
    ) throws(KeyspaceError) -> Part {
        var view: StateView = view
        // The first chunk may have been packed since the snapshot began.
        view.stored.hasPacked = !Mutant.isOn(.snapshotOmitsPacked)
        var cursor = unsafe try RecordCursor(view, from: after)
        var writer = PartWriter()
        func addExpanded(_ position: RecordPosition, from: Int) throws(KeyspaceError) -> Part? {
            for (key, chunk) in try view.expandDelta(at: position).whole.chunks.dropFirst(from) {
                if let part = writer.add(.records, key, chunk) { return part }
            }
            return nil
        }
        if let after {
            // It was the last of the part before. A delta of its record sorts behind it.
            let found = unsafe try cursor.next().flatMap { unsafe RecordKey($0.key) }
            guard let found, found.position == after.position,
                found.chunk == (found.isDelta ? 0 : after.chunk)
            else { throw StateView.damaged(after, "the entry is gone") }
            if found.isDelta, let part = try addExpanded(after.position, from: Int(after.chunk) + 1)
            {
                return part
            }
        }
        while let found = unsafe try cursor.next() {
            guard let key = unsafe RecordKey(found.key) else {
                throw unsafe KeyspaceError(damaged: .records, found.key, "not a record's key")
            }
            guard key.position.revision <= view.state.revision else { break }
            let value: Bytes = unsafe try found.withPlain { chunk throws(KeyspaceError) in
                guard unsafe StateView.isIntact(chunk, key) else { throw StateView.damaged(key) }
                return unsafe Bytes(chunk)
            }
            if !key.isDelta {
                if let part = unsafe writer.add(.records, Bytes(found.key), value) { return part }
            } else if key.chunk == 0, let part = try addExpanded(key.position, from: 0) {
                return part
            }
        }
        return writer.lastPart
    }

    /// Leases after a key until a part is full.
    private static func collectLeases(
        after: Bytes?, _ view: StateView
    ) throws(KeyspaceError) -> Part {
        var cursor = unsafe try view.cursor(view.tables.leases)
        var writer = PartWriter()
        var next = unsafe try firstLease(after: after, &cursor)
        while let found = unsafe next {
            guard let id = unsafe LeaseEntry.id(of: found.key) else {
                throw unsafe KeyspaceError(damaged: .leases, found.key, "not a lease id")
            }
            let (key, value) = unsafe (Bytes(found.key), Bytes(found.value))
            _ = try LeaseEntry(decoding: value, id: id)
            if let part = writer.add(.leases, key, value) { return part }
            unsafe next = try cursor.next(after: found.key)
        }
        return writer.lastPart
    }

    private static func firstLease(
        after key: Bytes?, _ cursor: inout TableCursor
    ) throws(KeyspaceError) -> Cursor.Entry? {
        guard let key else { return unsafe try cursor.first() }
        return unsafe try withRaw(key) { raw throws(KeyspaceError) in
            // It was the last of the part before.
            guard let found = unsafe try cursor.seek(atLeast: raw),
                unsafe found.key.elementsEqual(raw)
            else { throw unsafe KeyspaceError(damaged: .leases, raw, "the entry is gone") }
            return unsafe try cursor.next()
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
        let readers: ReaderPool = readers
        return try readers.stream { file, number throws(KeyspaceError) in
            let reader = try FileReader(file.environment)
            let source: SnapshotStream.Source = { body throws(KeyspaceError) in
                try readers.noting { () throws(KeyspaceError) in
                    unsafe try file.read(with: reader) { view throws(KeyspaceError) in
                        try body(unsafe StateView(view, readers.tables))
                    }
                }
            }
            return try SnapshotStream(
                source, clusterID: clusterID, createdMilliseconds: createdMilliseconds,
                of: readers, number: number,
                version: hasOlderPeers.withLock { $0 } ? SnapshotFormat.versionOfOlderPeers : nil)
        }
    }
}
