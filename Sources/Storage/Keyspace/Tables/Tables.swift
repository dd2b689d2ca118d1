import Basics
package import LMDB

/// Names of the databases of a keyspace file.
public enum TableName: String, Sendable, CaseIterable {
    case records, current, history, leases, leaseKeys, longKeys, meta
}

/// The databases of a keyspace file; docs/internals/formats/keyspace.md.
package struct Tables: Sendable {
    /// `RecordKey` to record chunk.
    let records: Database
    /// `KeyName` to `IndexEntry`, of the keys that exist.
    package let current: Database
    /// `HistoryKey` to `IndexEntry`, of every change that is retained.
    package let history: Database
    /// Lease id, big-endian, to `LeaseEntry`.
    package let leases: Database
    /// Lease id and `KeyName` to a checksum.
    let leaseKeys: Database
    /// `KeyName` and number to `LongKeyChunk`, of long keys that history has.
    let longKeys: Database
    /// Name to blob.
    let meta: Database
    /// `RecordKey` to `PackedChunk`, of chunks that `records` no longer has. Nil in a file of an
    /// older release that is only read.
    let packed: Database?

    package static let packedName: String = "packed"
    /// Free pages that earlier releases set aside. Opening the file drops the table.
    static let spareName: String = "spare"
    package static let names = TableName.allCases.map(\.rawValue)

    /// In the order of `TableName`, and then `packed`.
    package var all: [Database] {
        [records, current, history, leases, leaseKeys, longKeys, meta] + (packed.map { [$0] } ?? [])
    }

    func database(_ name: TableName) -> Database {
        switch name {
        case .records: records
        case .current: current
        case .history: history
        case .leases: leases
        case .leaseKeys: leaseKeys
        case .longKeys: longKeys
        case .meta: meta
        }
    }

    /// Makes the tables that are missing.
    package init(creatingIn transaction: borrowing WriteTransaction) throws(LMDBError) {
        records = try transaction.create(Self.names[0])
        current = try transaction.create(Self.names[1])
        history = try transaction.create(Self.names[2])
        leases = try transaction.create(Self.names[3])
        leaseKeys = try transaction.create(Self.names[4])
        longKeys = try transaction.create(Self.names[5])
        meta = try transaction.create(Self.names[6])
        packed = try transaction.create(Self.packedName)
    }

    /// Nil when a table is missing: not a keyspace, or one that was never finished.
    package init?(in view: TransactionView) throws(LMDBError) {
        var opened: [Database] = []
        for name in Self.names {
            guard let database = unsafe try view.open(name) else { return nil }
            opened.append(database)
        }
        records = opened[0]
        current = opened[1]
        history = opened[2]
        leases = opened[3]
        leaseKeys = opened[4]
        longKeys = opened[5]
        meta = opened[6]
        packed = unsafe try view.open(Self.packedName)
    }
}
