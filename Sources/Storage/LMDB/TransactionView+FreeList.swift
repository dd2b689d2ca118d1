import CLMDB

/// Pages that no table uses, as one transaction sees them.
public struct FreeList: Sendable {
    /// In the order of the list; unchecked.
    public var numbers: [UInt64]
    /// Pages of the file have lower numbers.
    public var bound: UInt64
}

extension TransactionView {
    /// Reads the table of free pages, which LMDB keeps under the number 0: for each transaction
    /// that freed pages a count and so many page numbers. Read transactions only.
    public func freeList() throws(LMDBError) -> FreeList {
        let cursor = unsafe try cursor(Database(identifier: 0))
        var info = unsafe MDB_envinfo()
        try check(
            unsafe mdb_env_info(mdb_txn_env(handle), &info), "environment info")
        var list = FreeList(numbers: [], bound: UInt64(unsafe info.me_last_pgno) + 1)
        var next = unsafe try cursor.first()
        let word = MemoryLayout<UInt>.size
        while let found = unsafe next {
            let value = unsafe found.value
            _ = unsafe try found.freedPages()
            for offset in stride(from: word, to: value.count, by: word) {
                list.numbers.append(
                    UInt64(unsafe value.loadUnaligned(fromByteOffset: offset, as: UInt.self)))
            }
            unsafe next = try cursor.next()
        }
        return list
    }

    /// How many pages became free before a transaction. Read transactions only.
    func freePages(before transaction: UInt) throws(LMDBError) -> Int {
        let cursor = unsafe try cursor(Database(identifier: 0))
        var count = 0
        var next = unsafe try cursor.first()
        while let found = unsafe next {
            let freed = unsafe try found.freedPages()
            guard freed.transaction < transaction else { break }
            count += freed.count
            unsafe next = try cursor.next()
        }
        return count
    }
}

extension Cursor.Entry {
    /// An entry of the free list: which transaction freed how many pages.
    fileprivate func freedPages() throws(LMDBError) -> (transaction: UInt, count: Int) {
        let word = MemoryLayout<UInt>.size
        guard unsafe key.count == word, unsafe value.count >= word,
            unsafe value.loadUnaligned(as: UInt.self) == UInt(value.count / word - 1)
        else { throw LMDBError(code: MDB_CORRUPTED, operation: "read the free list") }
        return unsafe (key.loadUnaligned(as: UInt.self), value.count / word - 1)
    }
}
