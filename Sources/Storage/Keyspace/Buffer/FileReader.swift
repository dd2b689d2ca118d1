import Basics
import LMDB

/// A read transaction that is kept between uses. One thread at a time holds it.
final class FileReader: @unchecked Sendable {
    // Sendable because one thread at a time holds it, as MDB_NOTLS allows.

    /// Is reset while nobody reads, unless a `BufferedFile` holds an old state with it.
    private(set) var transaction: ReadTransaction
    let use = ExclusiveUse()

    init(_ environment: Environment) throws(KeyspaceError) {
        transaction = try lmdb { () throws(LMDBError) in try environment.beginRead() }
        transaction.reset()
    }

    /// Takes the file's newest state.
    func renew() throws(KeyspaceError) {
        use.begin()
        defer { use.end() }
        try lmdb { () throws(LMDBError) in try transaction.renew() }
    }

    /// Lets go of the file, now and not when nobody knows the reader any more.
    func end() { transaction.end() }
}
