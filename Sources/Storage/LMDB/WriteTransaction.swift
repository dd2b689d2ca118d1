import Basics
import CLMDB
import Glibc

/// The one writer. Belongs to the thread that began it; aborted unless it is committed.
@safe public struct WriteTransaction: ~Copyable {
    private let handle: OpaquePointer
    private var isCommitted = false
    /// Ending a transaction touches the environment.
    private let environment: Environment

    @unsafe init(handle: OpaquePointer, _ environment: Environment) {
        unsafe self.handle = handle
        self.environment = environment
    }

    deinit {
        guard !isCommitted else { return }
        environment.writing.end()
        unsafe mdb_txn_abort(handle)
    }

    public var view: TransactionView { unsafe TransactionView(handle: handle) }
    public var changes: TransactionChanges { unsafe TransactionChanges(handle: handle) }

    /// After an error nothing of the transaction was kept.
    public consuming func commit() throws(LMDBError) {
        // LMDB ends the transaction, whatever the result.
        isCommitted = true
        environment.writing.end()
        errno = 0
        let result: Int32 = unsafe mdb_txn_commit(handle)
        // LMDB reports a short write as EIO. That is how a disk runs full in the middle of one.
        let isShort: Bool = result == EIO && errno != EIO
        try check(isShort ? ENOSPC : result, "commit to \(environment.path)")
    }

    /// Removes a database, and frees its pages. Nothing happens if there is none of that name.
    public func drop(_ name: String) throws(LMDBError) {
        guard let database: Database = unsafe try view.open(name) else { return }
        try check(unsafe mdb_drop(handle, database.identifier, 1), "drop database \(name)")
    }

    public func create(_ name: String) throws(LMDBError) -> Database {
        var identifier: MDB_dbi = 0
        try check(
            unsafe mdb_dbi_open(handle, name, UInt32(MDB_CREATE), &identifier),
            "create database \(name)")
        return Database(identifier: identifier)
    }
}
