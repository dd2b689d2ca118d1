package import Basics
import LMDB

/// A key with its state but for the value.
struct IndexedKey: Sendable {
    var key: Bytes
    var entry: IndexEntry
}

/// A key that a scan found: the name of a short one in the map, a long one there, or the key. Must
/// not outlive the visit.
@unsafe package enum FoundKey {
    case short(name: UnsafeRawBufferPointer)
    case long(MappedKey)
    case held(Bytes)

    var count: Int {
        switch unsafe self {
        case .short(let name): unsafe KeyName.shortKeyCount(name)
        case .long(let key): unsafe key.count
        case .held(let key): key.count
        }
    }

    package var bytes: Bytes {
        switch unsafe self {
        case .short(let name): unsafe KeyName.shortKey(name)
        case .long(let key): unsafe key.bytes
        case .held(let key): key
        }
    }

    func withBytes<Value>(
        _ body: (UnsafeRawBufferPointer) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value {
        if case .short(let name) = unsafe self, unsafe KeyName.isKey(name) {
            return unsafe try body(name)
        }
        return unsafe try withRaw(bytes, body)
    }
}

/// Walks over the names of some keys in a table, in order.
protocol NameWalk: ~Copyable {
    /// The next name, and the state of its key.
    mutating func nextKey() throws(KeyspaceError) -> (UnsafeRawBufferPointer, IndexEntry)?
}

extension StateView {
    /// What a read at `revision` sees: a revision inside a commit reads as the commit's end.
    func roundedUp(_ revision: Int64) throws(KeyspaceError) -> Int64 {
        if revision >= state.revision { return revision }
        if revision <= stored.compactEnd { return stored.compactEnd }
        let first = RecordPosition(revision: revision, sub: 0)
        if let record = try record(at: first, withValue: false) { return record.commitEnd }
        // A revision that no write has had.
        try unsafe withRaw(of: RecordKey(first)) { raw throws(KeyspaceError) in
            unsafe try checkNeighbours(of: raw, in: .records)
            unsafe try checkPackedNeighbours(of: raw)
        }
        return revision
    }

    /// Visits the keys that exist now, in order, until `visit` answers false.
    package func scanCurrent(
        _ range: KeyRange, _ visit: (FoundKey, IndexEntry) throws(KeyspaceError) -> Bool
    ) throws(KeyspaceError) {
        if case .single = range.end {
            guard let entry = try current(range.start) else { return }
            _ = unsafe try visit(.held(range.start), entry)
            return
        }
        unsafe try scan(range, visit) { rest throws(KeyspaceError) in try CurrentWalk(self, rest) }
    }

    /// The same in the order of the names, which takes one pass over any number of long keys.
    func scanUnordered(
        _ range: KeyRange, _ visit: (FoundKey, IndexEntry) throws(KeyspaceError) -> Bool
    ) throws(KeyspaceError) {
        if case .single = range.end { return unsafe try scanCurrent(range, visit) }
        var walk = try CurrentWalk(self, range)
        while let (name, entry) = unsafe try walk.nextKey() {
            if unsafe !KeyName.isLong(name) {
                guard unsafe try visit(.short(name: name), entry) else { return }
            } else if case let key = unsafe try key(ofName: name), range.contains(key) {
                guard unsafe try visit(.held(key), entry) else { return }
            }
        }
    }

    /// Visits the keys of a walk in their order, until `visit` answers false.
    ///
    /// - Parameter begin: makes a walk for what is left of the range.
    func scan<Walk: NameWalk & ~Copyable>(
        _ range: KeyRange, _ visit: (FoundKey, IndexEntry) throws(KeyspaceError) -> Bool,
        begin: (KeyRange) throws(KeyspaceError) -> Walk
    ) throws(KeyspaceError) {
        var rest: Bytes? = range.start
        passes: while let start: Bytes = rest.take() {
            let range = KeyRange(start: start, end: range.end)
            var walk: Walk = try begin(range)
            var group = unsafe LongKeyGroup()
            while let (name, entry) = unsafe try walk.nextKey() {
                if unsafe group.isEnded(by: name) {
                    guard unsafe try group.drain(self, rest: &rest, visit) else { continue passes }
                }
                if unsafe KeyName.isLong(name) {
                    unsafe try group.add(name, entry, in: range, self)
                } else {
                    guard unsafe try visit(.short(name: name), entry) else { return }
                }
            }
            if unsafe !group.isEmpty { _ = unsafe try group.drain(self, rest: &rest, visit) }
        }
    }

    /// The keys that exist now. Few of their entries are read, and so verified.
    func countCurrent(_ range: KeyRange) throws(KeyspaceError) -> Int64 {
        if case .single = range.end { return try current(range.start) == nil ? 0 : 1 }
        var walk = try CurrentWalk(self, range)
        var count: Int64 = 0
        var next = unsafe try walk.first()
        while let found = unsafe next {
            if unsafe KeyName.isLong(found.key) {
                if range.contains(unsafe try key(ofName: found.key)) { count += 1 }
            } else {
                count += 1
            }
            unsafe next = try walk.next()
        }
        return count
    }

    /// The keys behind those of a list, which nobody sees: names rise, and no more is asked.
    /// A list in pages counts all the rest with each page, for which history would be too dear.
    func countUnseen(_ range: KeyRange) throws(KeyspaceError) -> Int64 {
        let bound = try ScanBound(range)
        let low = try unsafe KeyName.withLowerBound(range.start) { raw in unsafe Bytes(raw) }
        var cursor = unsafe try cursor(tables.current)
        var count: Int64 = 0
        var next = unsafe try seek(low, &cursor)
        while let found = unsafe next {
            if unsafe bound.isPassed(by: found.key) { break }
            if unsafe KeyName.isLong(found.key) {
                if range.contains(unsafe try key(ofName: found.key)) { count += 1 }
            } else {
                count += 1
            }
            unsafe next = try cursor.next(after: found.key)
        }
        return count
    }
}

/// Where a scan over names ends.
package struct ScanBound {
    private var bound: Bytes?

    package init(_ range: KeyRange) throws(KeyspaceError) {
        guard case .before(let end) = range.end else { return }
        bound = try unsafe KeyName.with(end) { name in
            // All keys that begin as a long bound does have to be looked at.
            guard unsafe KeyName.isLong(name) else { return unsafe Bytes(name) }
            return unsafe Bytes(name.prefix(KeyName.bucketBytes))
                + Bytes(repeating: 0xff, count: KeyName.bytesMax)
        }
    }

    package func isPassed(by name: UnsafeRawBufferPointer) -> Bool {
        guard let bound else { return false }
        return unsafe bound.withUnsafeBytes { bound in unsafe !sortsBefore(name, bound) }
    }
}
