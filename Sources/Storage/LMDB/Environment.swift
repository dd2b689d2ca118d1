import Basics
import CLMDB
import Glibc

/// One LMDB file, mapped. A file may be opened once in a process.
///
/// Safe to share: LMDB serialises writers with its own mutex, and readers take no lock.
/// Transactions keep their environment alive.
@safe public final class Environment: @unchecked Sendable {
    public struct Options: Sendable {
        /// Address space to reserve, and so the largest file. Memory is not used for it.
        public var mapBytes = 1 << 40
        public var databasesMax: UInt32 = 16
        public var readersMax: UInt32 = 254
        public var isReadOnly = false
        /// Leave syncing to the operating system: commits survive a killed process, not a
        /// power cut. Otherwise a commit syncs its pages before it names them in a meta page, and
        /// `sync` makes that page durable.
        public var skipsSync = true

        public init() {}
    }

    public struct Usage: Sendable, Hashable {
        /// Pages that were ever used, in bytes.
        public var fileBytes: Int64
        /// Pages that hold data now, in bytes.
        public var bytesInUse: Int64
    }

    let handle: OpaquePointer
    public let path: String
    let pageBytes: Int
    private let descriptor: Int32
    /// Lasts as long as a write transaction, which must end on the thread that began it.
    let writing: ExclusiveUse = ExclusiveUse()

    /// Opens `path`, a directory that exists, and clears the reader slots of dead processes.
    public init(path: String, options: Options = Options()) throws(LMDBError) {
        if !options.isReadOnly {
            CopyOnWrite.disable(forEnvironment: path)
            SharedBlocks.unshare(environment: path)
        }
        var created: OpaquePointer?
        try check(ReaderIdentity.assume { unsafe mdb_env_create(&created) }, "create environment")
        guard let environment = unsafe created else {
            throw LMDBError(code: MDB_PANIC, operation: "create environment")
        }
        do throws(LMDBError) {
            unsafe try Self.open(environment, path, options)
        } catch {
            ReaderIdentity.assume { unsafe mdb_env_close(environment) }
            throw error
        }
        var statistics = MDB_stat()
        unsafe mdb_env_stat(environment, &statistics)
        pageBytes = Int(statistics.ms_psize)
        unsafe handle = environment
        self.path = path
        var descriptor: Int32 = -1
        unsafe mdb_env_get_fd(environment, &descriptor)
        self.descriptor = descriptor
        try clearDeadReaders()
        // A new file's meta pages reach the disk before any page that they could lead to.
        var facts = unsafe MDB_envinfo()
        unsafe mdb_env_info(environment, &facts)
        if unsafe facts.me_last_txnid == 0, !options.isReadOnly, !options.skipsSync { try sync() }
    }

    private static func open(
        _ environment: OpaquePointer, _ path: String, _ options: Options
    ) throws(LMDBError) {
        try check(
            unsafe mdb_env_set_mapsize(environment, options.mapBytes), "reserve address space")
        try check(
            unsafe mdb_env_set_maxdbs(environment, options.databasesMax), "set database count")
        try check(
            unsafe mdb_env_set_maxreaders(environment, options.readersMax), "set reader count")
        var flags = UInt32(MDB_NOTLS | MDB_NORDAHEAD)
        flags |= UInt32(options.skipsSync ? MDB_NOSYNC : MDB_NOMETASYNC)
        if options.isReadOnly { flags |= UInt32(MDB_RDONLY) }
        try check(unsafe mdb_env_open(environment, path, flags, 0o600), "open \(path)")
    }

    deinit {
        ReaderIdentity.assume { unsafe mdb_env_close(handle) }
    }

    /// Lets go of what processes that have died were reading; else it would take room for ever.
    public func clearDeadReaders() throws(LMDBError) {
        var dead: Int32 = 0
        try check(unsafe mdb_reader_check(handle, &dead), "check readers of \(path)")
    }

    /// Forces what is committed to disk. A failure is fatal for the file: what the kernel reads
    /// back afterwards is not to be trusted.
    public func sync() throws(LMDBError) {
        guard fdatasync(descriptor) == 0 else {
            throw LMDBError(code: errno, operation: "sync \(path)")
        }
    }

    /// Writes a compacted copy of the newest state to `path`, a directory that exists.
    public func copy(to path: String) throws(LMDBError) {
        CopyOnWrite.disable(in: path)
        try check(unsafe mdb_env_copy2(handle, path, UInt32(MDB_CP_COMPACT)), "copy to \(path)")
    }

    public func beginRead() throws(LMDBError) -> ReadTransaction {
        var transaction: OpaquePointer?
        try check(
            unsafe mdb_txn_begin(handle, nil, UInt32(MDB_RDONLY), &transaction),
            "begin read of \(path)")
        guard let transaction = unsafe transaction else {
            throw LMDBError(code: MDB_PANIC, operation: "begin read")
        }
        return unsafe ReadTransaction(handle: transaction, self)
    }

    /// Waits for other writers. The transaction belongs to the calling thread.
    public func beginWrite() throws(LMDBError) -> WriteTransaction {
        var transaction: OpaquePointer?
        try check(
            unsafe mdb_txn_begin(handle, nil, 0, &transaction), "begin write to \(path)")
        guard let transaction = unsafe transaction else {
            throw LMDBError(code: MDB_PANIC, operation: "begin write")
        }
        writing.begin()
        return unsafe WriteTransaction(handle: transaction, self)
    }

    /// Free pages, in bytes, that are used before the file grows: those that nobody who reads an
    /// older state can see, in this process or another.
    public func reusableBytes() throws(LMDBError) -> Int {
        let oldest = try oldestRead()
        let read = try beginRead()
        return unsafe try read.view.freePages(before: oldest) * pageBytes
    }

    /// The transaction whose state the slowest reader sees; the highest number if nobody reads.
    private func oldestRead() throws(LMDBError) -> UInt {
        var oldest = UInt.max
        // LMDB says it in words only: a line for each reader, with the transaction at its end.
        let result = unsafe withUnsafeMutablePointer(to: &oldest) { oldest in
            unsafe mdb_reader_list(
                handle,
                { line, oldest in
                    guard let line = unsafe line, let oldest = unsafe oldest else { return 0 }
                    let words = unsafe String(cString: line).split(whereSeparator: \.isWhitespace)
                    guard let transaction = words.last.flatMap({ UInt($0) }) else { return 0 }
                    let least = unsafe oldest.assumingMemoryBound(to: UInt.self)
                    unsafe least.pointee = min(least.pointee, transaction)
                    return 0
                }, oldest)
        }
        guard result >= 0 else { throw LMDBError(code: result, operation: "list readers") }
        return oldest
    }

    /// Size of the file, and of the pages that `databases` use.
    public func usage(of databases: [Database]) throws(LMDBError) -> Usage {
        var info = unsafe MDB_envinfo()
        try check(unsafe mdb_env_info(handle, &info), "environment info")
        var statistics = MDB_stat()
        try check(unsafe mdb_env_stat(handle, &statistics), "environment statistics")
        let pageBytes = Int64(statistics.ms_psize)
        var pages = statistics.pages + 2
        let read = try beginRead()
        for database in databases {
            pages += unsafe try read.view.statistics(of: database).pages
        }
        return Usage(
            fileBytes: unsafe (Int64(info.me_last_pgno) + 1) * pageBytes,
            bytesInUse: pages * pageBytes)
    }
}

extension MDB_stat {
    var pages: Int64 { Int64(ms_branch_pages + ms_leaf_pages + ms_overflow_pages) }
}
