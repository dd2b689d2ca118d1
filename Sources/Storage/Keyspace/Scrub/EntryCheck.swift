import Basics
import LMDB

/// The checks of one entry after the other of a table: checksums, order, and what other tables
/// have to say about it.
struct EntryCheck {
    private let table: TableName
    private let view: StateView
    private var previous = Bytes()

    init(_ table: TableName, _ view: StateView) {
        self.table = table
        self.view = view
    }

    mutating func check(
        _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer
    ) throws(KeyspaceError) {
        // A page in the wrong place breaks the order.
        let isOrdered = unsafe previous.lexicographicallyPrecedes(key)
        guard previous.isEmpty || isOrdered else {
            throw unsafe KeyspaceError(damaged: table, key, "out of order")
        }
        unsafe previous = Bytes(key)
        unsafe try StateView.verify(key, value, in: table)
        switch table {
        case .records: unsafe try checkRecord(key)
        case .current: unsafe try checkCurrent(key, value)
        case .history: unsafe try checkHistory(key, value)
        case .leaseKeys: unsafe try checkLeaseKey(key)
        case .longKeys: unsafe try checkLongKey(key)
        case .leases, .meta: break
        }
    }

    private func checkRecord(_ key: UnsafeRawBufferPointer) throws(KeyspaceError) {
        guard let recordKey = unsafe RecordKey(key) else {
            throw unsafe KeyspaceError(damaged: .records, key, "not a record's key")
        }
        let position = recordKey.position
        guard recordKey.chunk == 0 else {
            let first = RecordKey(position, isDelta: recordKey.isDelta)
            guard unsafe try view.withChunk(first, { _ throws(KeyspaceError) in true }) != nil
            else {
                throw StateView.damaged(first, "the chunk is missing")
            }
            return
        }
        guard let (record, hash) = try view.hashed(at: position) else {
            throw StateView.damaged(recordKey, "the record is missing")
        }
        let entry = try history(record.key, position)
        guard entry.map({ $0.recordHash == hash }) ?? !record.header.isInHistory else {
            throw StateView.damaged(recordKey, "history has another record here, or none")
        }
        let previous = record.header.previous
        let isRetained = previous != .none && position.revision > view.state.compactRevision
        if isRetained, try view.header(at: previous) == nil {
            throw StateView.damaged(RecordKey(previous), "the record is missing")
        }
        if !record.header.isDelete { try checkLater(record, hash) }
    }

    /// A put is what the key is now, or something came later.
    private func checkLater(_ put: Record, _ hash: UInt64) throws(KeyspaceError) {
        guard let newest = try view.newestChange(of: put.key), put.position <= newest.position,
            put.position < newest.position || hash == newest.recordHash
        else { throw StateView.damaged(RecordKey(put.position), "newer than the current entry") }
    }

    private func history(
        _ key: Bytes, _ position: RecordPosition
    ) throws(KeyspaceError) -> IndexEntry? {
        try unsafe HistoryKey.with(key, position) { raw throws(KeyspaceError) in
            guard let found = unsafe try view.get(raw, in: view.tables.history) else { return nil }
            return unsafe try IndexEntry.decode(found, under: raw, in: .history)
        }
    }

    private func checkCurrent(
        _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer
    ) throws(KeyspaceError) {
        let entry = unsafe try IndexEntry.decode(value, under: key, in: .current)
        let name = unsafe try view.key(ofName: key)
        var cursor = unsafe try view.cursor(view.tables.history)
        guard let newest = unsafe try view.latest(name, upTo: Int64.max, &cursor),
            !newest.isDelete, newest.isOfSameKey(as: entry)
        else {
            throw unsafe KeyspaceError(
                damaged: .current, key, "history has another newest change")
        }
        guard let record = try view.record(at: entry.position, withValue: false),
            record.key == name, !record.header.isDelete
        else { throw unsafe KeyspaceError(damaged: .current, key, "the record is missing") }
    }

    private func checkHistory(
        _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer
    ) throws(KeyspaceError) {
        let entry = unsafe try IndexEntry.decode(value, under: key, in: .history)
        guard let name = unsafe HistoryKey.name(of: key),
            unsafe HistoryKey.position(of: key) == entry.position
        else { throw unsafe KeyspaceError(damaged: .history, key, "not a key of history") }
        let storeKey = unsafe try view.key(ofName: name)
        // The newest entry of a key stays when its record is compacted.
        let record = try view.record(at: entry.position, withValue: false)
        let isCompacted = entry.revision < view.state.compactRevision
        guard record.map({ $0.key == storeKey }) ?? isCompacted else {
            throw unsafe KeyspaceError(damaged: .history, key, "the record is missing")
        }
        // A later change stands in `current`, or a later deletion in history.
        guard let current = try view.current(storeKey), current.position < entry.position else {
            return
        }
        throw unsafe KeyspaceError(damaged: .history, key, "newer than the current entry")
    }

    private func checkLeaseKey(_ key: UnsafeRawBufferPointer) throws(KeyspaceError) {
        guard let id = unsafe LeaseEntry.id(of: key) else { return }
        let name = unsafe UnsafeRawBufferPointer(rebasing: key.dropFirst(8))
        let storeKey = unsafe try view.key(ofName: name)
        guard try view.lease(id) != nil, try view.current(storeKey)?.lease == id else {
            throw unsafe KeyspaceError(damaged: .leaseKeys, key, "the key is not the lease's")
        }
    }

    private func checkLongKey(_ key: UnsafeRawBufferPointer) throws(KeyspaceError) {
        let name = unsafe UnsafeRawBufferPointer(rebasing: key.dropLast())
        let storeKey = unsafe try view.key(ofName: name)
        let isOwn = try unsafe KeyName.with(storeKey) { own in
            unsafe own.elementsEqual(name)
        }
        guard isOwn else {
            throw unsafe KeyspaceError(damaged: .longKeys, key, "the key has another name")
        }
    }
}
