public import Basics
import Host
import LMDB

/// The replicated state: every key with its history, leases, and what watchers follow.
///
/// One thread at a time calls `apply`, `compactStep`, `packStep` and `setMeta`; everything else may
/// be called from any thread at any time, and reads the state after the newest `apply`.
public final class Keyspace: Sendable {
    public struct Options: Sendable {
        /// Address space for the file, and so its largest size.
        public var mapBytes = AddressSpace.mapBytes
        /// What waits in memory for the file.
        public var buffer: BufferRules = BufferRules()
        /// Recent events kept in memory for watchers; older ones are read from the file.
        public var recentEventBytesMax = 8 << 20
        /// A watcher that takes pages gets a `LargeCommit` if a commit has more than this for it.
        public var watchedCommitBytesMax: Int = 1 << 20
        /// Keys that a deletion of a range or a lease holds at a time.
        public var deletedKeysPerPage: Int = 1024
        /// Records that one `apply` looks at, at least, to carry on with a compaction.
        public var compactionRecordsPerApply = 500
        /// Records that a compaction looks at in one step while nothing is applied.
        public var compactionRecordsPerStep = 4000
        /// Whether watchers that fell behind are served, and chunks packed, on the caller's thread
        /// instead of on one of their own: for the simulator, which has one thread.
        public var servesHistoryOnCaller = false
        /// Called once, on the thread that met it, when something stored turns out to be damaged.
        /// The keyspace has to be rebuilt; until then what is intact can be read.
        public var onDamage: @Sendable (KeyspaceError) -> Void = { _ in }
        /// Called during a restore from a snapshot file, on any thread, with bytes of that file.
        public var onRestore: (@Sendable (_ read: UInt64, _ total: UInt64) -> Void)?
        /// Counts what the keyspace does.
        public var metrics = KeyspaceMetrics()
        /// Memory that answers share with much else; nil: they take as much as they like.
        public var budget: MemoryBudget?
        /// Which old records `packStep` and a restore compress.
        public var packing: PackingRules = PackingRules()

        public init() {}

        /// What transactions of one batch may read into their answers: half of what is left, since
        /// an answer is there twice while it is encoded. The largest one always finds room.
        var answerBytesLeft: Int {
            guard let budget else { return .max }
            return max(Limits.transactionAnswerBytesMax, budget.leftBytes / 2)
        }
    }

    /// Where the keyspace stands; all four change together, with one `apply`.
    public struct State: Sendable, Hashable {
        public var appliedIndex: UInt64 = 0
        public var appliedTerm: UInt64 = 0
        /// A new store is at revision 1; the first write makes 2.
        public var revision: Int64 = 1
        public var compactRevision: Int64 = 0

        public init() {}
    }

    /// The meta blob that `Command.membership` writes; it is part of snapshots.
    public static let membershipName = "membership"
    /// The blob that `Command.auth` changes; it is part of snapshots.
    public static let authName = "auth"
    /// The blob that says which cluster's state this is.
    public static let clusterName = "cluster"
    /// The file within the directory.
    public static let fileName = "data.mdb"

    let directory: String
    let options: Options
    let readers: ReaderPool
    let hub: WatchHub
    let compactionWaiters: CompactionWaiters
    let pageCounts = PageCounts()
    let stored: Locked<StoredState>
    /// Not nil during a defragmentation. Whoever changes the file holds the lock.
    let backlog: Monitor<Backlog?> = Monitor(nil)
    let currentAuth: Locked<AuthSnapshot>
    private let damageNote: DamageNote
    let packer: Packer
    /// Whether snapshots have to be of a format that release 0.7 reads.
    public let hasOlderPeers: Locked<Bool> = Locked(false)
    let appliedNote: Locked<AppliedNoteFile?> = Locked(nil)
    let journal: Locked<Journal?> = Locked(nil)

    private init(
        _ directory: String, _ options: Options, _ environment: Environment, _ tables: Tables,
        _ stored: StoredState, _ auth: AuthSnapshot
    ) {
        self.directory = directory
        self.options = options
        damageNote = DamageNote(options.onDamage)
        let file = BufferedFile(environment, path: directory + "/" + Self.fileName, stored, options)
        readers = ReaderPool(file, tables, damageNote)
        packer = Packer(readers, options)
        hub = WatchHub(readers, stored.state, options, auth)
        compactionWaiters = CompactionWaiters(reached: stored.compactDone)
        self.stored = Locked(stored)
        currentAuth = Locked(auth)
    }

    deinit {
        stop()
    }

    /// Opens or makes the keyspace in `directory`, which exists.
    public static func open(
        directory: String, options: Options = Options()
    ) throws(KeyspaceError) -> Keyspace {
        try UnfinishedChange.rollBack(in: directory)
        try checkFile(in: directory)
        var options = options
        let environment = try lmdb { () throws(LMDBError) in
            try openEnvironment(directory, &options)
        }
        options.buffer.commitBytes = min(options.buffer.commitBytes, options.mapBytes / 64)
        let transaction = try lmdb { () throws(LMDBError) in try environment.beginWrite() }
        let found: Tables?
        let tables: Tables
        do throws(LMDBError) {
            found = unsafe try Tables(in: transaction.view)
            tables = try Tables(creatingIn: transaction)
            try transaction.drop(Tables.spareName)
        } catch {
            throw KeyspaceError(error)
        }
        let stored = try load(transaction, tables, found: found)
        let auth = try unsafe StateView(LayeredView(transaction.view), tables, stored).auth()
        do throws(LMDBError) { try transaction.commit() } catch { throw KeyspaceError(error) }
        let keyspace = Keyspace(directory, options, environment, tables, stored, auth)
        guard options.buffer.defersCommits else { return keyspace }
        // A killed process may have left its last commit in the page cache.
        try keyspace.readers.withFile { file throws(KeyspaceError) in try file.sync() }
        try Files.syncDirectory(directory)
        return keyspace
    }

    public var state: State { stored.withLock { $0.state } }
    public var appliedIndex: UInt64 { state.appliedIndex }
    public var appliedTerm: UInt64 { state.appliedTerm }
    public var revision: Int64 { state.revision }
    public var compactRevision: Int64 { state.compactRevision }
    /// Equal on all replicas at equal applied indexes:
    /// docs/internals/decisions/0007-running-hashes.md.
    public var hash: UInt64 { stored.withLock { $0.hash } }
    /// Who may do what, as of the newest `apply`.
    public var auth: AuthSnapshot { currentAuth.withLock { $0 } }
    /// The first damage that was met since the keyspace was opened.
    public var damage: KeyspaceError? { damageNote.first }

    /// Size of the file, and the part of it that holds data, with about what the buffer will add.
    public func fileUsage() -> (bytes: Int64, bytesInUse: Int64) {
        let tables: [Database] = readers.tables.all
        let found: (Int64, Int64)?? = readers.withFile { file in
            guard let usage = try? file.environment.usage(of: tables) else { return nil }
            let inUse: Int64 = max(0, usage.bytesInUse + Int64(file.addedBytes(to: tables)))
            return (max(usage.fileBytes, inUse), inUse)
        }
        return found.flatMap { $0 } ?? (0, 0)
    }

    /// The full size of the records that are stored as deltas; 0 if there are none.
    public var replacedBytes: UInt64 { stored.withLock { $0.replacedBytes } }

    /// The bytes in use, with each delta at its full size: what a snapshot has to go through.
    public func expandedBytes() -> UInt64 {
        UInt64(clamping: fileUsage().bytesInUse).saturatingAdd(replacedBytes)
    }

    /// The free part of the file that no reader holds.
    public func reusableBytes() -> Int64 {
        Int64(readers.withFile { (try? $0.environment.reusableBytes()) ?? 0 } ?? 0)
    }

    /// What the file may grow to: for so much there are addresses.
    public var fileBytesMax: Int { options.mapBytes }

    /// Lets go of the pages that other processes were reading when they were killed.
    public func clearDeadReaders() throws(KeyspaceError) {
        try readers.withFile { file throws(KeyspaceError) in
            try lmdb { () throws(LMDBError) in try file.environment.clearDeadReaders() }
        }
    }

    /// Ends every watcher with `StoreError.stopped`, and who waits for a compaction, now and from
    /// now on; the rest goes on.
    public func stopWatches() {
        hub.stop()
        compactionWaiters.stop()
    }

    /// Ends every watcher that asks for events with `StoreError.outOfService`, until
    /// `resumeWatches`.
    public func suspendWatches() { hub.suspend() }

    public func resumeWatches() { hub.inner.withLock { $0.isSuspended = false } }

    /// Answers once nothing is in the file any more that the compaction to `revision` took.
    public func whenRemoved(
        to revision: Int64, _ done: @escaping @Sendable (Result<Void, StoreError>) -> Void
    ) {
        compactionWaiters.wait(for: revision, done)
    }

    /// Ends every watcher with `StoreError.stopped`, and every `SnapshotStream` after the frame
    /// that it is at; waits for reads and a commit that run, and lets go of the file. What is only
    /// in the buffer is dropped, so an orderly end calls `sync` first.
    public func stop() {
        hub.stop()
        compactionWaiters.stop()
        packer.stop()
        readers.close()
        appliedNote.withLock { $0 = nil }
        journal.withLock { $0 = nil }
    }
}
