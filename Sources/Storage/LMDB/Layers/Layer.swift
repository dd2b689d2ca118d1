import Basics
import Synchronization

/// Changes of a file's tables that are held in memory, until one transaction writes them all
/// (docs/internals/decisions/0032-write-buffer.md).
///
/// Each change has a sequence number, and a reader sees the changes up to the number that it was
/// given. Nothing is moved or freed before the whole layer is, so readers need no lock. Only one
/// thread at a time may change a layer.
@safe public final class Layer: @unchecked Sendable {
    // Sendable because readers touch only the nodes and counters, through atomic loads.

    /// LMDB's own two tables, and `Environment.Options.databasesMax`.
    static let tablesMax: Int = 18
    /// What a node counts as, whatever height it drew, so that a weight can be reproduced.
    private static let nodeBytes: Int = 32

    /// The memory that the layer takes, and that LMDB will take to write it, in bytes.
    public private(set) var weight: Int = 0

    private let view: LayerView
    /// The last node of each level of each table, to which an append links.
    private let tails: UnsafeMutablePointer<LayerNode>
    /// For each level of each table, the last node up to the key that was last searched for. The
    /// key right after that one needs no search, as when a record's chunks are deleted.
    private let paths: UnsafeMutablePointer<LayerNode>
    /// For each table, how much of it the changes have not touched yet; nil before the first.
    private var untouchedBytes: [Int?] = Array(repeating: nil, count: Layer.tablesMax)
    /// Each table's nodes lie close together, so that a search stays within the processor's cache.
    private var nodes: [Arena] = unsafe Array(repeating: Arena(), count: Layer.tablesMax)
    private var values = unsafe Arena()
    private var random: SeededRandom
    private let writing = ExclusiveUse()

    public init() {
        unsafe view = LayerView.allocate()
        let levels: Int = unsafe LayerNode.heightMax
        unsafe tails = .allocate(capacity: 2 * Self.tablesMax * levels)
        unsafe paths = tails + Self.tablesMax * levels
        for table in 0..<2 * Self.tablesMax {
            let head = unsafe view.head(Database(identifier: UInt32(table % Self.tablesMax)))
            unsafe (tails + table * levels).initialize(repeating: head, count: levels)
        }
        // No result depends on the heights. A client that knew them could make searches slow.
        random = SeededRandom(seed: UInt64(UInt(bitPattern: unsafe tails)))
    }

    deinit {
        for table in 0..<Self.tablesMax { unsafe nodes[table].deallocate() }
        unsafe values.deallocate()
        unsafe tails.deallocate()
        unsafe view.deallocate()
    }

    /// The changes up to `sequence`. The view does not keep the layer alive.
    public func view(at sequence: UInt64) -> LayerView {
        var seen = unsafe view
        unsafe seen.sequence = sequence
        return unsafe seen
    }

    /// How many deleted keys cursors have had to step over. A commit would save them that work.
    public var skippedKeys: Int { unsafe view.skippedKeys.pointee.load(ordering: .relaxed) }

    /// About how much the layer makes a table grow, or shrink.
    public func addedBytes(to database: Database) -> Int {
        unsafe view.addedBytes(database).pointee.load(ordering: .relaxed)
    }

    /// Takes back the changes after `sequence`, which no reader may have been given.
    public func undo(after sequence: UInt64) {
        writing.begin()
        defer { writing.end() }
        for table in 0..<Self.tablesMax {
            var next = unsafe view.head(Database(identifier: UInt32(table))).next()
            while let node = unsafe next {
                unsafe node.pop(after: sequence)
                unsafe next = node.next()
            }
        }
    }

    /// Gives a key a new version, and returns the room for its value, and whether the key is new to
    /// this layer.
    ///
    /// - Parameter valueBytes: nil deletes the key.
    func store(
        _ key: UnsafeRawBufferPointer, valueBytes: Int?, in database: Database, sequence: UInt64
    ) -> (room: UnsafeMutableRawBufferPointer, isNew: Bool) {
        writing.begin()
        defer { writing.end() }
        let (node, isNew) = unsafe node(for: key, in: database)
        let headerBytes: Int = unsafe MemoryLayout<LayerNode.Version>.size
        let count: Int = valueBytes ?? 0
        let place = unsafe values.allocate(headerBytes + count)
        unsafe node.push(at: place, sequence: sequence, valueBytes: valueBytes ?? -1)
        weight += headerBytes + count
        return unsafe (
            UnsafeMutableRawBufferPointer(start: place + headerBytes, count: count), isNew
        )
    }

    /// Notes that a table grows by so much, or shrinks.
    func grow(_ database: Database, by bytes: Int) {
        let counter = unsafe view.addedBytes(database)
        unsafe counter.pointee.store(
            counter.pointee.load(ordering: .relaxed) + bytes, ordering: .relaxed)
    }

    /// Notes that LMDB will copy one more page of a table, unless it copies all of them already.
    func touch(
        _ database: Database, pageBytes: Int, tableBytes: () throws(LMDBError) -> Int
    ) throws(LMDBError) {
        let table = Int(database.identifier)
        if untouchedBytes[table] == nil { untouchedBytes[table] = try tableBytes() }
        guard let left: Int = untouchedBytes[table], left > 0 else { return }
        untouchedBytes[table] = left - pageBytes
        weight += pageBytes
    }

    private func node(
        for key: UnsafeRawBufferPointer, in database: Database
    ) -> (node: LayerNode, isNew: Bool) {
        let table = Int(database.identifier)
        let last = unsafe tails + table * LayerNode.heightMax
        let path = unsafe paths + table * LayerNode.heightMax
        var before = unsafe last
        // A head has the empty key, so this holds in an empty table too.
        if unsafe !sortsBefore(last[0].key, key) {
            var found: LayerNode? = unsafe path[0].next()
            if unsafe !sortsBefore(path[0].key, key)
                || found.map({ unsafe sortsBefore($0.key, key) }) == true
            {
                unsafe found = view.search(key, in: database, path: path).atLeast
            }
            if let found = unsafe found, unsafe !sortsBefore(key, found.key) {
                return unsafe (found, false)
            }
            unsafe before = path
        }
        let height: Int = unsafe min(
            LayerNode.heightMax, 1 + random.next().trailingZeroBitCount / 2)
        let node = unsafe LayerNode.make(
            at: nodes[table].allocate(LayerNode.bytes(height: height, keyBytes: key.count)),
            height: height, key: key)
        // From the bottom up, so that a reader who meets the node on a level finds it on all below.
        for level in 0..<height {
            let next = unsafe before[level].next(level)
            unsafe node.link(next, at: level)
            unsafe before[level].link(node, at: level)
            unsafe before[level] = node
            if unsafe next == nil { unsafe last[level] = node }
        }
        weight += Self.nodeBytes + key.count
        return unsafe (node, true)
    }
}
