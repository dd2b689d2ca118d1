import Basics
import LMDB

/// Walks over the names of a lease's keys. Must not outlive the view, and nothing may be changed
/// meanwhile.
@safe struct LeaseWalk: ~Copyable, NameWalk {
    private let view: StateView
    private let id: Int64
    /// Names below this are passed over.
    private let low: Bytes
    private var cursor: TableCursor
    /// Where the cursor stands.
    private var found: Cursor.Entry?

    init(_ view: StateView, _ id: Int64, from start: Bytes = []) throws(KeyspaceError) {
        let first: Bytes = LeaseEntry.key(id)
        try view.checkNeighbours(of: first, in: .leaseKeys)
        let low: Bytes = try unsafe KeyName.withLowerBound(start) { raw in unsafe Bytes(raw) }
        var cursor = unsafe try view.cursor(view.tables.leaseKeys)
        let found = unsafe try view.seek(first, &cursor)
        self.view = view
        self.id = id
        self.low = low
        unsafe self.cursor = cursor
        unsafe self.found = unsafe found
    }

    mutating func nextName() throws(KeyspaceError) -> UnsafeRawBufferPointer? {
        while let entry = unsafe found {
            // The one behind the last too: it may be another's, or a damaged one.
            unsafe try StateView.verify(entry.key, entry.value, in: .leaseKeys)
            guard unsafe LeaseEntry.id(of: entry.key) == id else { break }
            unsafe found = try cursor.next(after: entry.key)
            let name = unsafe UnsafeRawBufferPointer(rebasing: entry.key.dropFirst(8))
            if unsafe !name.lexicographicallyPrecedes(low) { return unsafe name }
        }
        return nil
    }

    mutating func nextKey() throws(KeyspaceError) -> (UnsafeRawBufferPointer, IndexEntry)? {
        guard let name = unsafe try nextName() else { return nil }
        if let value = unsafe try view.get(name, in: view.tables.current),
            case let entry = unsafe try IndexEntry.decode(value, under: name, in: .current),
            entry.lease == id
        {
            return unsafe (name, entry)
        }
        let key: Bytes = unsafe try view.key(ofName: name)
        // Throws if it is `current` that is damaged.
        _ = try view.current(key)
        throw unsafe withRaw(LeaseEntry.key(id)) { raw in
            unsafe KeyspaceError(damaged: .leaseKeys, raw, "\(key.readable) is not the lease's")
        }
    }
}
