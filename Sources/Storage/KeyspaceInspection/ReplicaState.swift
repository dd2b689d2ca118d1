import Basics
import Glibc
import Host
import Keyspace
import LMDB
import ReplicaCore
import WriteAheadLog

/// Read transactions on a keyspace file, in use or not. Given the file's replica, they also show
/// the entries that it has applied and not committed to the file.
final class ReplicaState {
    /// The replica is given so long to finish a change that it writes in pieces.
    private static let waitMillisecondsMax: UInt64 = 120_000
    private static let pauseMicroseconds: UInt32 = 20_000

    let environment: Environment
    let tables: Tables
    private let replica: ReplicaDirectory?
    /// The log's entries after a state of the file.
    private var tail: (base: StoredState, entries: UncommittedTail)?
    /// The newest entry that the replica had applied at a read; nil before the first read.
    private var reached: UInt64?
    /// Entries that the replica had applied, and that journal and log do not lead to.
    private(set) var missing: ClosedRange<UInt64>?
    /// The log is not read while the file alone has these revisions.
    var neededRevisions: ClosedRange<Int64>?

    init(directory: String, replica: ReplicaDirectory?) throws(KeyspaceError) {
        try Keyspace.checkFileInUse(in: directory)
        let environment = try lmdb { () throws(LMDBError) in try Keyspace.openToRead(directory) }
        let read = try lmdb { () throws(LMDBError) in try environment.beginRead() }
        let view = unsafe read.view
        guard let tables = try lmdb({ () throws(LMDBError) in unsafe try Tables(in: view) }) else {
            throw KeyspaceError(.corrupt, "\(directory) lacks some of its tables")
        }
        do throws(LMDBError) { try read.keepDatabases() } catch { throw KeyspaceError(error) }
        (self.environment, self.tables, self.replica) = (environment, tables, replica)
    }

    /// Waits until the file holds no part of a change.
    static func beginWholeRead(of environment: Environment) throws(KeyspaceError) -> ReadTransaction
    {
        let end: MonotonicTime = .now().advanced(milliseconds: waitMillisecondsMax)
        while true {
            let read = try lmdb { () throws(LMDBError) in try environment.beginRead() }
            if unsafe try !UnfinishedChange.exists(in: read.view) { return read }
            read.reset()
            guard .now() < end else {
                throw KeyspaceError(
                    .inputOutput,
                    "\(environment.path) is in the middle of a large change; try again")
            }
            usleep(pauseMicroseconds)
        }
    }

    /// Calls `body` with a state that is no older than any before.
    func read<Value>(
        _ body: (StateView) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value {
        let transaction: ReadTransaction = try Self.beginWholeRead(of: environment)
        let file = unsafe try StateView(LayeredView(transaction.view), tables)
        let tail: UncommittedTail? = try tail(over: file)
        defer { withExtendedLifetime(tail) {} }
        return try body(tail?.view(over: file) ?? file)
    }

    /// Shows one state for as long as it is kept, which keeps the writer from reusing its pages.
    func hold() throws(KeyspaceError) -> SnapshotStream.Source {
        let held = Held(try Self.beginWholeRead(of: environment))
        let tables: Tables = tables
        let tail: UncommittedTail? = try tail(over: try held.view(tables))
        return { body throws(KeyspaceError) in
            let file: StateView = try held.view(tables)
            try body(tail?.view(over: file) ?? file)
        }
    }

    private final class Held {
        private let transaction: ReadTransaction

        init(_ transaction: consuming ReadTransaction) { self.transaction = transaction }

        func view(_ tables: Tables) throws(KeyspaceError) -> StateView {
            unsafe try StateView(LayeredView(transaction.view), tables)
        }
    }

    /// Once the file has caught up with what was shown, it is enough by itself.
    private func tail(over file: StateView) throws(KeyspaceError) -> UncommittedTail? {
        if let tail, tail.base == file.stored { return tail.entries }
        tail = nil
        missing = nil
        guard let replica, reached.map({ $0 > file.state.appliedIndex }) ?? true else { return nil }
        if let needed = neededRevisions, file.state.compactRevision <= needed.lowerBound,
            needed.upperBound <= file.state.revision
        {
            return nil
        }
        let entries = try UncommittedTail(over: file, of: environment)
        let note: AppliedNote? = try AppliedNote.read(directory: replica.keyspace)
        try Journal.replay(
            directory: replica.keyspace, after: file.state.appliedIndex,
            term: file.state.appliedTerm
        ) { batch throws(KeyspaceError) in try entries.apply(batch, over: file) }
        do {
            var replay = try LogReplay(
                after: entries.stored.state.appliedIndex,
                membership: try entries.view(over: file).blob(Keyspace.membershipName),
                memberID: nil, note: note
            ) { batch throws(KeyspaceError) in try entries.apply(batch, over: file) }
            try replay.run(DirectoryLogFiles(path: replica.log, isReadOnly: true), clusterID: nil)
        } catch let error as KeyspaceError {
            throw error
        } catch {
            throw KeyspaceError(.inputOutput, "the log in \(replica.log) cannot be read: \(error)")
        }
        let last: UInt64 = entries.stored.state.appliedIndex
        missing = note.flatMap { $0.index > last ? last + 1...$0.index : nil }
        (tail, reached) = ((file.stored, entries), max(last, note?.index ?? 0))
        return entries
    }
}
