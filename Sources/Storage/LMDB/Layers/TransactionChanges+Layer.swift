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
            unsafe try layer.forEach(in: database) { key, value throws(LMDBError) in
                if unsafe last?.withUnsafeBytes({ unsafe sortsBefore($0, key) }) == true {
                    last = nil
                }
                if let value = unsafe value {
                    unsafe try cursor.put(key, value, appends: last == nil)
                } else if last != nil, !Mutant.isOn(.deletionUncommitted) {
                    unsafe try delete(key, in: database)
                }
                count += 1
                if unsafe count.isMultiple(of: Self.keysPerStep) { step() }
            }
        }
    }
}
