import Glibc
import Synchronization

/// A position in one table of a `LayeredView`. It must not outlive the view. After a change of the
/// table, the next call must be a search.
///
/// Where a layer only replaces a value, the entry's key is the one in the file. Keys that the file
/// returns out of order are passed on as they come, so that the caller can notice the damage.
@unsafe public struct LayeredCursor: ~Copyable {
    /// Where the cursor stands in one layer.
    @unsafe private struct Source {
        let layer: LayerView?
        var node: LayerNode?
        var isCurrent: Bool = false
    }

    /// Each source stands at the current key, or at its nearest one in the direction of the last
    /// search.
    @unsafe private struct Position {
        var upper: Source
        var lower: Source
        var inFile: Cursor.Entry?
        var isFileCurrent: Bool = false
        var isForward: Bool = true
    }

    private let file: Cursor
    private let database: Database
    /// False if no layer can have a key of the table.
    private let hasLayers: Bool
    private var position: Position

    init(_ file: consuming Cursor, _ view: LayeredView, _ database: Database) {
        func relevant(_ layer: LayerView?) -> LayerView? {
            // The writer's view sees every sequence number, and so also keys that are yet to come.
            unsafe layer?.sequence == .max || layer?.head(database).next() != nil ? layer : nil
        }
        let (upper, lower) = unsafe (relevant(view.upper), relevant(view.lower))
        unsafe self.file = file
        unsafe self.database = database
        unsafe hasLayers = upper != nil || lower != nil
        unsafe position = Position(upper: Source(layer: upper), lower: Source(layer: lower))
    }

    public mutating func first() throws(LMDBError) -> Cursor.Entry? {
        unsafe try begin(
            file.first(), at: UnsafeRawBufferPointer(start: nil, count: 0), isForward: true)
    }

    public mutating func last() throws(LMDBError) -> Cursor.Entry? {
        unsafe try begin(file.last(), at: nil, isForward: false)
    }

    /// Only after `first`, `find`, or a search for a key that is at least another.
    public mutating func next() throws(LMDBError) -> Cursor.Entry? {
        guard unsafe hasLayers else { return unsafe try file.next() }
        assert(unsafe position.isForward, "a cursor steps on only after a forward search")
        unsafe try step()
        return unsafe try settle(within: nil)
    }

    /// The entry under `key`. If there is none, the position is undefined.
    public mutating func find(_ key: UnsafeRawBufferPointer) throws(LMDBError) -> Cursor.Entry? {
        guard unsafe hasLayers else { return unsafe try file.find(key) }
        let found = unsafe try seek(atLeast: key, changesWithin: key)
        return unsafe found.flatMap { unsafe compare($0.key, key) == 0 ? $0 : nil }
    }

    /// The first entry whose key is `key` or above it.
    ///
    /// - Parameter prefix: Outside of it, the search sees the file alone. That spares a caller who
    ///   wants only such keys the steps over any number of deleted ones.
    public mutating func seek(
        atLeast key: UnsafeRawBufferPointer, changesWithin prefix: UnsafeRawBufferPointer? = nil
    ) throws(LMDBError) -> Cursor.Entry? {
        unsafe try begin(file.seek(atLeast: key), at: key, isForward: true, within: prefix)
    }

    /// The last entry whose key is below `key`.
    public mutating func seek(
        below key: UnsafeRawBufferPointer, changesWithin prefix: UnsafeRawBufferPointer? = nil
    ) throws(LMDBError) -> Cursor.Entry? {
        unsafe try begin(file.seek(below: key), at: key, isForward: false, within: prefix)
    }

    private mutating func begin(
        _ inFile: Cursor.Entry?, at key: UnsafeRawBufferPointer?, isForward: Bool,
        within prefix: UnsafeRawBufferPointer? = nil
    ) throws(LMDBError) -> Cursor.Entry? {
        guard unsafe hasLayers else { return unsafe inFile }
        let database: Database = unsafe database
        func place(_ source: inout Source) {
            let found = unsafe source.layer?.search(key, in: database)
            unsafe source.node = isForward ? found?.atLeast : found?.below
        }
        unsafe place(&position.upper)
        unsafe place(&position.lower)
        unsafe (position.inFile, position.isForward) = (inFile, isForward)
        return unsafe try settle(within: prefix)
    }

    /// Moves every source that stands at the current key.
    private mutating func step() throws(LMDBError) {
        let (isForward, database): (Bool, Database) = unsafe (position.isForward, database)
        func move(_ source: inout Source) {
            guard unsafe source.isCurrent, let node = unsafe source.node else { return }
            unsafe source.node =
                isForward ? node.next() : source.layer?.search(node.key, in: database).below
        }
        unsafe move(&position.upper)
        unsafe move(&position.lower)
        guard unsafe position.isFileCurrent else { return }
        unsafe position.inFile = try isForward ? file.next() : file.previous()
    }

    /// Goes on to the nearest key that exists.
    private mutating func settle(
        within prefix: UnsafeRawBufferPointer?
    ) throws(LMDBError) -> Cursor.Entry? {
        while let key = unsafe Self.chooseNearest(&position, within: prefix) {
            var content = unsafe Self.content(of: position.upper)
            if case .unchanged = unsafe content {
                unsafe content = Self.content(of: position.lower)
            }
            let inFile = unsafe position.isFileCurrent ? position.inFile : nil
            switch unsafe content {
            case .value(let value):
                return unsafe Cursor.Entry(key: key, value: value, isKeyInFile: inFile != nil)
            case .unchanged: if unsafe inFile != nil { return unsafe inFile }
            case .deleted:
                unsafe (position.upper.layer ?? position.lower.layer)?.skippedKeys.pointee
                    .wrappingAdd(1, ordering: .relaxed)
            }
            unsafe try step()
        }
        return nil
    }

    private static func content(of source: Source) -> LayerNode.Content {
        guard unsafe source.isCurrent, let node = unsafe source.node,
            let layer = unsafe source.layer
        else { return unsafe .unchanged }
        return unsafe node.content(at: layer.sequence)
    }

    /// Marks the sources that stand at the nearest key, and returns that; nil at the table's end.
    private static func chooseNearest(
        _ position: inout Position, within prefix: UnsafeRawBufferPointer?
    ) -> UnsafeRawBufferPointer? {
        let sign: Int32 = unsafe position.isForward ? 1 : -1
        var nearest = unsafe position.inFile?.key
        /// Negative if the node is nearer than all before it, and 0 if it is as near.
        func rank(_ node: LayerNode?) -> Int32 {
            guard let key = unsafe node?.key else { return 1 }
            if let prefix = unsafe prefix,
                unsafe compare(UnsafeRawBufferPointer(rebasing: key.prefix(prefix.count)), prefix)
                    != 0
            {
                return 1
            }
            let order: Int32 = unsafe nearest.map { unsafe sign * compare(key, $0) } ?? -1
            if order < 0 { unsafe nearest = key }
            return order
        }
        let lower: Int32 = unsafe rank(position.lower.node)
        let upper: Int32 = unsafe rank(position.upper.node)
        unsafe position.upper.isCurrent = upper <= 0
        unsafe position.lower.isCurrent = lower <= 0 && upper >= 0
        unsafe position.isFileCurrent = position.inFile != nil && lower >= 0 && upper >= 0
        return unsafe nearest
    }
}

/// -1, 0 or 1 in the order of `sortsBefore`.
@inline(__always)
private func compare(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Int32 {
    var order: Int32 = 0
    if let leftBytes = left.baseAddress, let rightBytes = right.baseAddress {
        order = unsafe memcmp(leftBytes, rightBytes, min(left.count, right.count)).signum()
    }
    return order != 0 ? order : Int32((left.count - right.count).signum())
}
