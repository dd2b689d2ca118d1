import Basics
import Host
package import LMDB

/// A change that is too large for memory, such as the deletion of a million keys, takes several
/// transactions. Until the last, the file has no state record. In its place it has the meta pages
/// of the state before, whose other pages the writer's process keeps from being reused.
///
/// So no reader takes the file for a state, and after a crash it goes back to the one before.
public enum UnfinishedChange {
    private static let key = Bytes("unfinished".utf8)

    /// Whether the keyspace file in `directory` holds part of a change.
    public static func exists(in directory: String) throws(KeyspaceError) -> Bool {
        try find(in: directory) != nil
    }

    /// Takes back what the file has of an unfinished change. Nobody may have the file open.
    public static func rollBack(in directory: String) throws(KeyspaceError) {
        guard let (file, point) = try find(in: directory) else { return }
        // It names the newest transaction, and a process that only reads would keep it in use.
        try Files.unlinkIfPresent(directory + "/lock.mdb")
        try lmdb { () throws(LMDBError) in try file.rollBack(to: point) }
    }

    private static func find(in directory: String) throws(KeyspaceError) -> (PageFile, Bytes)? {
        let path: String = directory + "/" + Keyspace.fileName
        guard Files.exists(path) else { return nil }
        let file: PageFile = try lmdb { () throws(LMDBError) in try PageFile(path) }
        guard let meta: PageFile.Meta = file.metas().metas.first,
            let table = file.tables(meta, { _ in }).first(where: { $0.name == "meta" }),
            let point: Bytes = file.find(key, in: table.tree).flatMap({
                MetaName.open($0, under: key)
            })
        else { return nil }
        return (file, point)
    }

    /// Whether a transaction sees part of a change.
    package static func exists(in view: TransactionView) throws(KeyspaceError) -> Bool {
        unsafe try withRaw(key) { raw throws(KeyspaceError) in
            try lmdb { () throws(LMDBError) in
                guard let meta: Database = unsafe try view.open(TableName.meta.rawValue) else {
                    return false
                }
                return unsafe try view.get(raw, in: meta) != nil
            }
        }
    }

    static func rollbackPoint(of path: String) throws(KeyspaceError) -> Bytes {
        try lmdb { () throws(LMDBError) in try PageFile(path).rollbackPoint() }
    }

    /// Belongs in the first transaction of the change.
    static func begin(_ point: Bytes, in changes: TransactionChanges, _ tables: Tables)
        throws(LMDBError)
    {
        unsafe try StoredState.key.withUnsafeBufferPointer { raw throws(LMDBError) in
            _ = unsafe try changes.delete(UnsafeRawBufferPointer(raw), in: tables.meta)
        }
        let value: Bytes = MetaName.seal(point, under: key)
        unsafe try key.withUnsafeBufferPointer { key throws(LMDBError) in
            unsafe try value.withUnsafeBufferPointer { value throws(LMDBError) in
                unsafe try changes.put(
                    UnsafeRawBufferPointer(key), UnsafeRawBufferPointer(value), in: tables.meta)
            }
        }
    }

    /// Belongs in the last transaction, which also writes the state record.
    static func end(in changes: TransactionChanges, _ tables: Tables) throws(LMDBError) {
        unsafe try key.withUnsafeBufferPointer { raw throws(LMDBError) in
            _ = unsafe try changes.delete(UnsafeRawBufferPointer(raw), in: tables.meta)
        }
    }
}
