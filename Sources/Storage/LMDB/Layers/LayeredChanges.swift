import CLMDB

/// Changes of a file's tables, made in a layer or straight in a write transaction. It keeps no
/// transaction alive.
@unsafe public struct LayeredChanges {
    @unsafe private enum Target {
        case transaction(TransactionChanges)
        case layer(Layer, sequence: UInt64)
    }

    /// LMDB's limit, which a commit must not be the first to meet.
    private static let keyBytesMax: Int = 511
    /// What LMDB stores with each entry.
    private static let entryBytes: Int = 10

    /// Shows the changes too.
    public let view: LayeredView
    private let target: Target
    private let pageBytes: Int

    public init(_ changes: TransactionChanges) {
        unsafe view = LayeredView(changes.view)
        unsafe target = .transaction(changes)
        unsafe pageBytes = 0
    }

    /// - Parameter sequence: of these changes; above that of all earlier ones in the layer.
    public init(
        _ layer: Layer, sequence: UInt64, over lower: LayerView?, _ file: TransactionView,
        of environment: Environment
    ) {
        unsafe view = LayeredView(file, upper: layer.view(at: .max), lower: lower)
        unsafe target = .layer(layer, sequence: sequence)
        unsafe pageBytes = environment.pageBytes
    }

    /// Stores `value`, in place of what was there.
    public func put(
        _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer, in database: Database
    ) throws(LMDBError) {
        switch unsafe target {
        case .transaction(let changes): unsafe try changes.put(key, value, in: database)
        case .layer(let layer, let sequence):
            unsafe try Self.check(key)
            let (room, isNew) = unsafe layer.store(
                key, valueBytes: value.count, in: database, sequence: sequence)
            unsafe room.copyMemory(from: value)
            guard isNew else { return }
            unsafe layer.grow(database, by: Self.entryBytes + key.count + value.count)
            unsafe try touch(database, in: layer)
        }
    }

    /// Makes room for `count` bytes under a key above all others. The caller fills all of them
    /// before the next change.
    public func append(
        _ key: UnsafeRawBufferPointer, count: Int, in database: Database
    ) throws(LMDBError) -> UnsafeMutableRawBufferPointer {
        switch unsafe target {
        case .transaction(let changes):
            return unsafe try changes.append(key, count: count, in: database)
        case .layer(let layer, let sequence):
            unsafe try Self.check(key)
            unsafe layer.grow(database, by: Self.entryBytes + key.count + count)
            return unsafe layer.store(key, valueBytes: count, in: database, sequence: sequence).room
        }
    }

    /// Whether there was something to delete.
    @discardableResult
    public func delete(
        _ key: UnsafeRawBufferPointer, in database: Database
    ) throws(LMDBError) -> Bool {
        switch unsafe target {
        case .transaction(let changes): return unsafe try changes.delete(key, in: database)
        case .layer(let layer, let sequence):
            guard let old = unsafe try view.get(key, in: database) else { return false }
            let isNew: Bool = unsafe layer.store(
                key, valueBytes: nil, in: database, sequence: sequence
            ).isNew
            unsafe layer.grow(database, by: -(Self.entryBytes + key.count + old.count))
            if isNew { unsafe try touch(database, in: layer) }
            return true
        }
    }

    private func touch(_ database: Database, in layer: Layer) throws(LMDBError) {
        unsafe try layer.touch(database, pageBytes: pageBytes) { () throws(LMDBError) in
            Int(unsafe try view.bytes(of: database))
        }
    }

    private static func check(_ key: UnsafeRawBufferPointer) throws(LMDBError) {
        guard unsafe key.isEmpty || key.count > keyBytesMax else { return }
        throw LMDBError(code: MDB_BAD_VALSIZE, operation: "put")
    }
}
