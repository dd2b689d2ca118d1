package import Basics
package import LMDB

/// The keyspace as one transaction sees it through the buffer: a reader, or the writer in the
/// middle of its batch. Everything that reads the tables is an extension of this.
///
/// Must not outlive its transaction; the closures that hand it out see to that.
@safe package struct StateView {
    package let transaction: LayeredView
    package let tables: Tables
    package var stored: StoredState
    /// The writer's, which outlives the view. Readers copy views often, and count no references.
    private let pulse: Unmanaged<Pulse>?

    /// As `Keyspace.Options.deletedKeysPerPage`.
    var keysPerPage: Int = StateView.usualKeysPerPage

    static let usualKeysPerPage: Int = 1024

    package var state: Keyspace.State { stored.state }

    /// Long keys with a common beginning that a scan sorts at a time, at about 200 bytes each.
    var longKeysPerPass: Int { 32 * min(keysPerPage, .max / 32) }

    /// A view for the writer, which knows the state.
    @unsafe package init(
        _ transaction: LayeredView, _ tables: Tables, _ stored: StoredState,
        pulse: Pulse? = nil
    ) {
        unsafe self.pulse = pulse.map { unsafe .passUnretained($0) }
        unsafe self.transaction = transaction
        self.tables = tables
        self.stored = stored
    }

    /// A view for a reader.
    @unsafe package init(_ transaction: LayeredView, _ tables: Tables) throws(KeyspaceError) {
        unsafe pulse = nil
        unsafe self.transaction = transaction
        self.tables = tables
        stored = try unsafe StoredState.withName { name throws(KeyspaceError) in
            let found: UnsafeRawBufferPointer?
            do throws(LMDBError) { unsafe found = try transaction.get(name, in: tables.meta) } catch
            { throw KeyspaceError(error) }
            guard let found = unsafe found else {
                throw KeyspaceError(.corrupt, "table meta, key state: missing")
            }
            return try unsafe StoredState(decoding: found)
        }
    }

    private static func get(
        _ transaction: LayeredView, _ key: Bytes, _ database: Database
    ) throws(KeyspaceError) -> Bytes? {
        unsafe try get(transaction, key, database) { unsafe Bytes($0) }
    }

    private static func get<Value>(
        _ transaction: LayeredView, _ key: Bytes, _ database: Database,
        _ body: (UnsafeRawBufferPointer) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value? {
        unsafe try withRaw(key) { raw throws(KeyspaceError) in
            let found: UnsafeRawBufferPointer?
            do throws(LMDBError) { unsafe found = try transaction.get(raw, in: database) } catch {
                throw KeyspaceError(error)
            }
            guard let found = unsafe found else { return nil }
            return unsafe try body(found)
        }
    }

    /// A copy of what stands under a key of a table.
    func get(_ key: Bytes, in database: Database) throws(KeyspaceError) -> Bytes? {
        unsafe try Self.get(transaction, key, database)
    }

    /// The current state of a key, without its value.
    func current(_ key: Bytes) throws(KeyspaceError) -> IndexEntry? {
        if let entry = try indexed(key) { return entry }
        try checkAbsence(key)
        return nil
    }

    /// The current state of a key; nil if `current` does not have it or does not lead to it.
    func indexed(_ key: Bytes) throws(KeyspaceError) -> IndexEntry? {
        try unsafe KeyName.with(key) { name throws(KeyspaceError) in
            guard let found = unsafe try get(name, in: tables.current) else { return nil }
            return unsafe try IndexEntry.decode(found, under: name, in: .current)
        }
    }

    /// The key that a name stands for.
    package func key(ofName name: UnsafeRawBufferPointer) throws(KeyspaceError) -> Bytes {
        guard unsafe KeyName.isLong(name) else { return unsafe KeyName.shortKey(name) }
        return unsafe try LongKeyChunk.key(ofName: name) { tableKey throws(KeyspaceError) in
            try get(tableKey, in: tables.longKeys)
        }
    }

    /// A named blob of the meta table.
    package func blob(_ name: String) throws(KeyspaceError) -> Bytes? {
        let key = MetaName.key(name)
        guard let value = try get(key, in: tables.meta) else {
            try checkNeighbours(of: key, in: .meta)
            return nil
        }
        guard let blob = MetaName.open(value, under: key) else {
            throw unsafe withRaw(key) { raw in
                unsafe KeyspaceError(damaged: .meta, raw, "the blob fails its checksum")
            }
        }
        return blob
    }

    func get(
        _ key: UnsafeRawBufferPointer, in database: Database
    ) throws(KeyspaceError) -> UnsafeRawBufferPointer? {
        do { return unsafe try transaction.get(key, in: database) } catch {
            throw KeyspaceError(error)
        }
    }

    /// Counts work for the writer's pulse that no cursor counts.
    func noteStep() { unsafe pulse?.takeUnretainedValue().step() }

    package func cursor(_ database: Database) throws(KeyspaceError) -> TableCursor {
        do {
            return unsafe TableCursor(cursor: try transaction.cursor(database), pulse: pulse)
        } catch {
            throw KeyspaceError(error)
        }
    }
}

/// `withUnsafeBytes` for bodies that do not throw.
package func withRaw<Value>(_ bytes: Bytes, _ body: (UnsafeRawBufferPointer) -> Value) -> Value {
    unsafe bytes.withUnsafeBytes { raw in unsafe body(raw) }
}

/// `withUnsafeBytes` with typed throws.
package func withRaw<Value>(
    _ bytes: Bytes, _ body: (UnsafeRawBufferPointer) throws(KeyspaceError) -> Value
) throws(KeyspaceError) -> Value {
    let result = unsafe bytes.withUnsafeBytes { raw -> Result<Value, KeyspaceError> in
        do throws(KeyspaceError) { return .success(unsafe try body(raw)) } catch {
            return .failure(error)
        }
    }
    return try result.get()
}

/// `withUnsafeBytes(of:)` with typed throws.
package func withRaw<Value>(
    of key: RecordKey, _ body: (UnsafeRawBufferPointer) throws(KeyspaceError) -> Value
) throws(KeyspaceError) -> Value {
    let result = unsafe withUnsafeBytes(of: key) { raw -> Result<Value, KeyspaceError> in
        do throws(KeyspaceError) { return .success(unsafe try body(raw)) } catch {
            return .failure(error)
        }
    }
    return try result.get()
}
