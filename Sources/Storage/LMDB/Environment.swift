import Basics
import CLMDB
import Glibc

/// One LMDB file, mapped. A file may be opened once in a process.
///
/// Changes are made in the map, which saves a copy and a system call for each page, unless the file
/// is too large for that (docs/internals/decisions/0013-changes-in-the-map.md). `FileRoom` sees to
/// it that there is a file below.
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
        /// A file that takes more of the disk is not changed in its map: a page that is not in
        /// memory would be read first, only to be written over. Below 0: no file is.
        public var inMapBytesMax = Int.max
        /// Leave syncing to the operating system: commits survive a killed process, not a
        /// power cut.
        public var skipsSync = true

        public init() {}
    }

    public struct Usage: Sendable, Hashable {
        /// Pages that were ever used, in bytes. The file is somewhat longer.
        public var fileBytes: Int64
        /// Pages that hold data now, in bytes.
        public var bytesInUse: Int64
    }

    let handle: OpaquePointer
    public let path: String
    let pageBytes: Int
    private let descriptor: Int32
    /// Belongs to the one writer. nil if nothing is changed in the map.
    private let room: UnsafeMutablePointer<FileRoom>?
    /// Lasts as long as a write transaction, which must end on the thread that began it.
    let writing: ExclusiveUse = ExclusiveUse()

    /// Opens `path`, a directory that exists, and clears the reader slots of dead processes.
    public init(path: String, options: Options = Options()) throws(LMDBError) {
        let isInPlace: Bool = !options.isReadOnly && CopyOnWrite.disable(forEnvironment: path)
        if isInPlace { SharedBlocks.unshare(environment: path) }
        let changesMap = isInPlace && options.changesMap(of: path)
        var created: OpaquePointer?
        try check(ReaderIdentity.assume { unsafe mdb_env_create(&created) }, "create environment")
        guard let environment = unsafe created else {
            throw LMDBError(code: MDB_PANIC, operation: "create environment")
        }
        do throws(LMDBError) {
            unsafe try Self.open(environment, path, options, changesMap: changesMap)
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
        unsafe room = changesMap ? .allocate(capacity: 1) : nil
        unsafe room?.initialize(to: FileRoom(path, descriptor, mapBytes: options.mapBytes))
        try clearDeadReaders()
        // LMDB has made the file as long as the map.
        try trim()
    }

    private static func open(
        _ environment: OpaquePointer, _ path: String, _ options: Options, changesMap: Bool
    ) throws(LMDBError) {
        try check(
            unsafe mdb_env_set_mapsize(environment, options.mapBytes), "reserve address space")
        try check(
            unsafe mdb_env_set_maxdbs(environment, options.databasesMax), "set database count")
        try check(
            unsafe mdb_env_set_maxreaders(environment, options.readersMax), "set reader count")
        var flags = UInt32(MDB_NOTLS | MDB_NORDAHEAD)
        if options.skipsSync { flags |= UInt32(MDB_NOSYNC) }
        if options.isReadOnly { flags |= UInt32(MDB_RDONLY) }
        if changesMap { flags |= UInt32(MDB_WRITEMAP) }
        try check(unsafe mdb_env_open(environment, path, flags, 0o600), "open \(path)")
    }

    deinit {
        // Only for those who look at the file's size: an error changes nothing.
        try? trim()
        unsafe room?.deinitialize(count: 1)
        unsafe room?.deallocate()
        ReaderIdentity.assume { unsafe mdb_env_close(handle) }
    }

    /// Lets go of what processes that have died were reading; else it would take room for ever.
    public func clearDeadReaders() throws(LMDBError) {
        var dead: Int32 = 0
        try check(unsafe mdb_reader_check(handle, &dead), "check readers of \(path)")
    }

    /// Forces what is committed to disk; on Linux that includes what was changed in the map. A
    /// failure is fatal for the file: what the kernel reads back afterwards is not to be trusted.
    public func sync() throws(LMDBError) {
        guard fdatasync(descriptor) == 0 else {
            throw LMDBError(code: errno, operation: "sync \(path)")
        }
    }

    /// Bytes up to the last page that was ever used.
    private func usedBytes() throws(LMDBError) -> Int {
        var info = unsafe MDB_envinfo()
        try check(unsafe mdb_env_info(handle, &info), "environment info")
        return unsafe (info.me_last_pgno + 1) * pageBytes
    }

    /// The number of pages that were ever used.
    public func usedPages() throws(LMDBError) -> Int { try usedBytes() / pageBytes }

    private func trim() throws(LMDBError) {
        guard let room = unsafe room else { return }
        unsafe try room.pointee.trim(usedBytes: try usedBytes())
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
    ///
    /// - Parameter fillsAhead: false saves the bulk write that speeds up a fast-growing file.
    public func beginWrite(fillsAhead: Bool = true) throws(LMDBError) -> WriteTransaction {
        var transaction: OpaquePointer?
        try check(
            unsafe mdb_txn_begin(handle, nil, 0, &transaction), "begin write to \(path)")
        guard let transaction = unsafe transaction else {
            throw LMDBError(code: MDB_PANIC, operation: "begin write")
        }
        writing.begin()
        let writer = unsafe WriteTransaction(handle: transaction, room, self)
        if let room = unsafe room {
            unsafe try room.pointee.begin(usedBytes: try usedBytes(), fillsAhead: fillsAhead)
        }
        return writer
    }

    /// Free pages, in bytes, that are used before the file grows: those that nobody who reads an
    /// older state can see, in this process or another.
    public func reusableBytes() throws(LMDBError) -> Int {
        let oldest = try oldestRead()
        let read = try beginRead()
        return unsafe try read.view.freePages(before: oldest) * pageBytes
    }

    /// The free pages that the next transaction can use. Counting stops once `limit` is reached.
    ///
    /// - Parameter isExact: false also counts those that readers hold, which is much faster.
    public func readyPages(upTo limit: Int, isExact: Bool) throws(LMDBError) -> Int {
        let oldest: UInt = isExact ? try oldestRead() : .max
        let read = try beginRead()
        let last = UInt(unsafe mdb_txn_id(read.view.handle))
        return unsafe try read.view.freePages(before: min(oldest, last), upTo: limit)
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

extension Environment.Options {
    fileprivate func changesMap(of path: String) -> Bool {
        var status = stat()
        _ = unsafe stat(path + "/data.mdb", &status)
        return !isReadOnly && Int(status.st_blocks) * 512 <= inMapBytesMax
    }
}

extension MDB_stat {
    var pages: Int64 { Int64(ms_branch_pages + ms_leaf_pages + ms_overflow_pages) }
}
