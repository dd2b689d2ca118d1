import Basics
import CLMDB

/// The one writer. Belongs to the thread that began it; aborted unless it is committed.
@safe public struct WriteTransaction: ~Copyable {
    private let handle: OpaquePointer
    private let room: UnsafeMutablePointer<FileRoom>?
    private var isCommitted = false
    /// Ending a transaction touches the environment.
    private let environment: Environment

    @unsafe init(
        handle: OpaquePointer, _ room: UnsafeMutablePointer<FileRoom>?, _ environment: Environment
    ) {
        unsafe self.handle = handle
        unsafe self.room = room
        self.environment = environment
    }

    deinit {
        guard !isCommitted else { return }
        environment.writing.end()
        unsafe mdb_txn_abort(handle)
    }

    public var view: TransactionView { unsafe TransactionView(handle: handle) }
    public var changes: TransactionChanges {
        unsafe TransactionChanges(handle: handle, room: room)
    }

    /// After an error nothing of the transaction was kept.
    public consuming func commit() throws(LMDBError) {
        // LMDB ends the transaction, whatever the result.
        isCommitted = true
        environment.writing.end()
        try check(unsafe mdb_txn_commit(handle), "commit to \(environment.path)")
    }

    public func create(_ name: String) throws(LMDBError) -> Database {
        var identifier: MDB_dbi = 0
        try check(
            unsafe mdb_dbi_open(handle, name, UInt32(MDB_CREATE), &identifier),
            "create database \(name)")
        return Database(identifier: identifier)
    }
}
