import CLMDB

/// A position in one database. Must not outlive its transaction.
@unsafe public struct Cursor: ~Copyable {
    /// Key and value in the map; valid as `TransactionView` says.
    @unsafe public struct Entry {
        public let key: UnsafeRawBufferPointer
        public let value: UnsafeRawBufferPointer
        /// False for a key that only a `Layer` has.
        public internal(set) var isKeyInFile: Bool = true
    }

    private let handle: OpaquePointer

    init(handle: OpaquePointer) {
        unsafe self.handle = handle
    }

    deinit {
        unsafe mdb_cursor_close(handle)
    }

    public func first() throws(LMDBError) -> Entry? { try unsafe move(MDB_FIRST) }
    public func last() throws(LMDBError) -> Entry? { try unsafe move(MDB_LAST) }
    public func next() throws(LMDBError) -> Entry? { try unsafe move(MDB_NEXT) }
    public func previous() throws(LMDBError) -> Entry? { try unsafe move(MDB_PREV) }

    /// The entry under `key`. Cheaper than `TransactionView.get` when it stands near the position.
    public func find(_ key: UnsafeRawBufferPointer) throws(LMDBError) -> Entry? {
        var wanted = unsafe MDB_val(key)
        return unsafe try move(MDB_SET, &wanted)
    }

    /// The first entry whose key is `key` or above it.
    public func seek(atLeast key: UnsafeRawBufferPointer) throws(LMDBError) -> Entry? {
        var wanted = unsafe MDB_val(key)
        return unsafe try move(MDB_SET_RANGE, &wanted)
    }

    /// The last entry whose key is below `key`.
    public func seek(below key: UnsafeRawBufferPointer) throws(LMDBError) -> Entry? {
        var wanted = unsafe MDB_val(key)
        if unsafe try move(MDB_SET_RANGE, &wanted) == nil { return unsafe try last() }
        return unsafe try previous()
    }

    /// Stores a value. The search begins at the position, so keys in order are cheap.
    ///
    /// - Parameter appends: The key is above all others.
    func put(
        _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer, appends: Bool
    ) throws(LMDBError) {
        var (key, value) = unsafe (MDB_val(key), MDB_val(value))
        let flags: UInt32 = appends ? UInt32(MDB_APPEND) : 0
        try check(unsafe mdb_cursor_put(handle, &key, &value, flags), "put at cursor")
    }

    /// Deletes the entry at the position; `next` then goes to the one after it.
    public func delete() throws(LMDBError) {
        try check(unsafe mdb_cursor_del(handle, 0), "delete at cursor")
    }

    private func move(_ operation: MDB_cursor_op) throws(LMDBError) -> Entry? {
        var key = unsafe MDB_val()
        return unsafe try move(operation, &key)
    }

    private func move(
        _ operation: MDB_cursor_op, _ key: inout MDB_val
    ) throws(LMDBError) -> Entry? {
        var value = unsafe MDB_val()
        let result = unsafe mdb_cursor_get(handle, &key, &value, operation)
        if result == MDB_NOTFOUND { return nil }
        try check(result, "move cursor")
        return unsafe Entry(
            key: UnsafeRawBufferPointer(key), value: UnsafeRawBufferPointer(value))
    }
}
