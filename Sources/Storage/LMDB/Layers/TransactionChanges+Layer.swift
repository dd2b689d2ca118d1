import Basics
import CLMDB

extension TransactionChanges {
    private static let keysPerStep: Int = 1024

    /// Makes a layer's changes in the file, table by table and in the order of the keys.
    ///
    /// - Parameter step: is called now and then while the work goes on.
    public func write(_ layer: LayerView, step: () -> Void) throws(LMDBError) {
        var count: Int = 0
        for table in 0..<Layer.tablesMax {
            let database = Database(identifier: UInt32(table))
            guard unsafe layer.head(database).next() != nil else { continue }
            let cursor = unsafe try view.cursor(database)
            // Beyond the last key, appending saves the search and fills each page. Nil from there.
            var last: Bytes? = unsafe try cursor.last().map { unsafe Bytes($0.key) }
            var deletions = unsafe PageDeletions()
            unsafe try layer.forEach(in: database) { key, value throws(LMDBError) in
                if unsafe last?.withUnsafeBytes({ unsafe sortsBefore($0, key) }) == true {
                    last = nil
                }
                if let value = unsafe value {
                    unsafe try deletions.finish(cursor)
                    unsafe try cursor.put(key, value, appends: last == nil)
                } else if last != nil, !Mutant.isOn(.deletionUncommitted) {
                    unsafe try deletions.add(key, cursor)
                }
                count += 1
                if unsafe count.isMultiple(of: Self.keysPerStep) { step() }
            }
            unsafe try deletions.finish(cursor)
        }
    }
}

/// Deletes the keys of each page from the last to the first. LMDB closes a gap by moving the
/// entries that came later, so the opposite order would move what is about to be deleted too.
@unsafe private struct PageDeletions {
    /// With larger pages, the order is only less good.
    private static let pageBytes: UInt = 4096

    private var keys: [UnsafeRawBufferPointer] = unsafe []
    private var page: UInt = 0

    /// The key need not exist. Its memory must last until `finish`.
    mutating func add(_ key: UnsafeRawBufferPointer, _ cursor: borrowing Cursor) throws(LMDBError) {
        guard let entry = unsafe try cursor.find(key) else { return }
        let found: UInt = unsafe UInt(bitPattern: entry.value.baseAddress) / Self.pageBytes
        if unsafe found != page { unsafe try finish(cursor) }
        unsafe page = found
        unsafe keys.append(key)
    }

    mutating func finish(_ cursor: borrowing Cursor) throws(LMDBError) {
        while let key = unsafe keys.popLast() {
            if unsafe try cursor.find(key) != nil { unsafe try cursor.delete() }
        }
    }
}
