import CLMDB

/// A stack of free pages that LMDB does not know to be free.
///
/// LMDB reuses its oldest free page first, so small commits walk through the whole free list, and
/// the kernel writes every page of it. Each entry of this table takes one page off that list
/// (docs/internals/decisions/0025-spare-pages.md). Only the one writer may use it.
public struct SparePages: Sendable {
    public static let tableName: String = "spare"

    /// The entries have the keys 1 to `count`. Key 0 has no value.
    public private(set) var count: Int = 0

    /// Counts those in the file. Most files have no such table.
    public init(in transaction: borrowing WriteTransaction) throws(LMDBError) {
        guard let table = unsafe try transaction.view.open(Self.tableName) else { return }
        count = max(0, unsafe try transaction.view.statistics(of: table).entries - 1)
    }

    /// Takes pages off the free list. The file grows unless that many, and a few more, are ready.
    public mutating func take(_ pages: Int, in environment: Environment) throws(LMDBError) {
        let transaction = try environment.beginWrite(fillsAhead: false)
        let table: Database = try transaction.create(Self.tableName)
        let changes = unsafe transaction.changes
        if count == 0 { unsafe try Self.touch(table, changes) }
        for number in count + 1..<count + 1 + pages {
            unsafe try Self.withKey(number) { key throws(LMDBError) in
                let value = unsafe try changes.append(
                    key, count: environment.pageBytes - PageFile.headerBytes, in: table)
                unsafe value.initializeMemory(as: UInt8.self, repeating: 0)
                unsafe value.copyBytes(from: Self.label(key, UnsafeRawBufferPointer(value)))
            }
        }
        try transaction.commit()
        count += pages
    }

    /// Gives back up to that many pages. The next transaction can use them, unless a reader holds
    /// an older state.
    public mutating func release(_ pages: Int, in environment: Environment) throws(LMDBError) {
        let rest: Int = max(0, count - pages)
        guard rest < count else { return }
        let transaction = try environment.beginWrite(fillsAhead: false)
        let table: Database = try transaction.create(Self.tableName)
        let changes = unsafe transaction.changes
        for number in (rest + 1...count).reversed() {
            unsafe try Self.withKey(number) { key throws(LMDBError) in
                guard let value = unsafe try changes.view.get(key, in: table),
                    unsafe Self.isIntact(key, value)
                else {
                    throw LMDBError(code: MDB_CORRUPTED, operation: "release spare page \(number)")
                }
                unsafe try changes.delete(key, in: table)
            }
        }
        try transaction.commit()
        count = rest
        // LMDB does not reuse what the last transaction has freed, so another one has to follow.
        let next = try environment.beginWrite(fillsAhead: false)
        unsafe try Self.touch(table, next.changes)
        try next.commit()
    }

    /// Checks an entry whose value still lies behind its page's header. LMDB frees whichever pages
    /// that header names, so damage there would reach pages that hold data.
    public static func isIntact(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer)
        -> Bool
    {
        unsafe value.isEmpty ? key.allSatisfy { $0 == 0 } : value.starts(with: label(key, value))
    }

    /// The key, and from the header the page's number and the length of its run.
    private static func label(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer)
        -> [UInt8]
    {
        let header: [UInt8] = unsafe Array(
            UnsafeRawBufferPointer(
                start: value.baseAddress?.advanced(by: -PageFile.headerBytes),
                count: PageFile.headerBytes))
        var label: [UInt8] = unsafe Array(key)
        label += header.prefix(8)
        label += header.suffix(4)
        return label
    }

    private static func touch(_ table: Database, _ changes: TransactionChanges) throws(LMDBError) {
        unsafe try withKey(0) { key throws(LMDBError) in
            unsafe try changes.put(key, UnsafeRawBufferPointer(rebasing: key[..<0]), in: table)
        }
    }

    private static func withKey(
        _ number: Int, _ body: (UnsafeRawBufferPointer) throws(LMDBError) -> Void
    ) throws(LMDBError) {
        unsafe try withUnsafeBytes(of: UInt64(number).bigEndian, body)
    }
}
