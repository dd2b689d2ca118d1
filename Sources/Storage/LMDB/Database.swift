import CLMDB

/// A named B-tree of an environment; keys sort as `memcmp` has it. Valid for the life of the
/// environment once the transaction that opened it has committed.
public struct Database: Sendable, Hashable {
    let identifier: MDB_dbi
}

/// Entries and size of one database.
public struct DatabaseStatistics: Sendable, Hashable {
    public var entries: Int
    public var depth: Int
    public var pages: Int64
}
