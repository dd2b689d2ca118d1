import Basics
import LMDB

/// A long key where the table `longKeys` has it, verified. Must not outlive the view.
@unsafe package struct MappedKey {
    private let nameStart: UnsafeRawPointer?
    /// All but the last have the same length.
    private let parts: [UnsafeRawBufferPointer]

    fileprivate init(name: UnsafeRawBufferPointer, parts: [UnsafeRawBufferPointer]) {
        unsafe nameStart = name.baseAddress
        unsafe self.parts = parts
    }

    var name: UnsafeRawBufferPointer {
        unsafe UnsafeRawBufferPointer(start: nameStart, count: KeyName.bytesMax)
    }

    var count: Int { unsafe parts.reduce(0) { $0 + $1.count } }

    var bytes: Bytes { unsafe parts.reduce(into: []) { unsafe $0.append(contentsOf: $1) } }

    fileprivate func precedes(_ other: MappedKey) -> Bool {
        unsafe parts.lexicographicallyPrecedes(other.parts) { unsafe sortsBefore($0, $1) }
    }
}

/// Long keys with a common beginning, whose names stand in the order of their hashes. It sorts them
/// without copies, and keeps only the lowest ones, so a larger group takes several passes.
/// Must not outlive the view.
@unsafe struct LongKeyGroup {
    @unsafe struct Item {
        let key: MappedKey
        let entry: IndexEntry
    }

    private var items: [Item] = unsafe []
    /// The highest key that is kept, once others had to go.
    private var highest: MappedKey?

    var isEmpty: Bool { unsafe items.isEmpty }

    /// Whether a name stands behind those of the group.
    func isEnded(by name: UnsafeRawBufferPointer) -> Bool {
        guard let first = unsafe items.first else { return false }
        return unsafe !name.starts(with: first.key.name.prefix(KeyName.bucketBytes))
    }

    /// Takes the key of a name, if it is in the range.
    mutating func add(
        _ name: UnsafeRawBufferPointer, _ entry: IndexEntry, in range: KeyRange, _ view: StateView
    ) throws(KeyspaceError) {
        var parts: [UnsafeRawBufferPointer] = unsafe []
        let whole: Bytes = unsafe try LongKeyChunk.key(ofName: name) {
            tableKey throws(KeyspaceError) in
            unsafe try withRaw(tableKey) { raw throws(KeyspaceError) -> Bytes? in
                guard let value = unsafe try view.get(raw, in: view.tables.longKeys) else {
                    return nil
                }
                unsafe parts.append(
                    UnsafeRawBufferPointer(rebasing: value.dropFirst(LongKeyChunk.headerBytes)))
                return unsafe Bytes(value)
            }
        }
        let key = unsafe MappedKey(name: name, parts: parts)
        guard range.contains(whole), unsafe highest?.precedes(key) != true else { return }
        unsafe items.append(Item(key: key, entry: entry))
        let limit: Int = view.longKeysPerPass
        if unsafe items.count - limit > limit / 4 { unsafe trim(view) }
    }

    /// Visits the keys in order and empties the group. False if the scan ends here, because `visit`
    /// says so or because the group has further keys: they begin at `rest`.
    mutating func drain(
        _ view: StateView, rest: inout Bytes?,
        _ visit: (FoundKey, IndexEntry) throws(KeyspaceError) -> Bool
    ) throws(KeyspaceError) -> Bool {
        unsafe trim(view)
        let sorted: [Item] = unsafe exchange(&items, with: [])
        for index in unsafe sorted.indices {
            let item: Item = unsafe sorted[index]
            guard unsafe try visit(.long(item.key), item.entry) else { return false }
        }
        guard let last: Bytes = unsafe highest?.bytes else { return true }
        rest = last + [0]
        return false
    }

    private mutating func trim(_ view: StateView) {
        unsafe items.sort { left, right in
            view.noteStep()
            return unsafe left.key.precedes(right.key)
        }
        guard case let excess = unsafe items.count - view.longKeysPerPass, excess > 0 else {
            return
        }
        unsafe items.removeLast(excess)
        unsafe highest = items.last?.key
    }
}
