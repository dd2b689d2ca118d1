import Basics
import LMDB

/// The environment, and read transactions that are kept between uses.
///
/// A read borrows a transaction for as long as it takes; readers beyond the limit wait for one.
final class ReaderPool: Sendable {
    private final class Reader: @unchecked Sendable {
        // Sendable because one thread at a time holds it, as MDB_NOTLS allows.
        private(set) var transaction: ReadTransaction
        let file: ObjectIdentifier
        let use: ExclusiveUse = ExclusiveUse()

        init(_ environment: Environment) throws(LMDBError) {
            transaction = try environment.beginRead()
            file = ObjectIdentifier(environment)
        }

        /// Lets go of the file, now and not when nobody knows the reader any more.
        func end() { transaction.end() }
    }

    /// A snapshot that is read. Whoever reads it may drop it at any time.
    private struct OpenStream {
        weak var stream: SnapshotStream?
        /// It needs no record any more up to this revision.
        var passed: Int64 = 0
    }

    private struct Pool {
        var environment: Environment?
        var idle: [Reader] = []
        var busy = 0
        /// Those that have not ended, by number.
        var streams: [Int: OpenStream] = [:]
        var lastStream = 0
        /// Compacted records are being taken out.
        var isRemoving = false
    }

    private enum Turn {
        case use(Reader)
        case make(Environment)
        case closed
    }

    static let readersMax = 64
    /// Keys of sorted answers that clients have not taken yet.
    let sorted = MemoryBudget(limitBytes: 2 * RangeAnswer.sortedBytesMax)
    let tables: Tables
    private let pool: Monitor<Pool>

    let damage: DamageNote

    init(_ environment: Environment, _ tables: Tables, _ damage: DamageNote) {
        pool = Monitor(Pool(environment: environment))
        self.tables = tables
        self.damage = damage
    }

    /// Nil after `close`.
    var environment: Environment? { pool.withLock { $0.environment } }

    /// Calls `body` with the newest state; nil after `close`.
    func read<Value>(
        _ body: (StateView) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value? {
        guard let reader = try take() else { return nil }
        reader.use.begin()
        defer { put(back: reader) }
        return try noting { () throws(KeyspaceError) in
            try body(unsafe StateView(reader.transaction.view, tables))
        }
    }

    /// Runs a read or a change, and notes what damage it meets.
    func noting<Value: ~Copyable>(
        _ body: () throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value {
        do throws(KeyspaceError) { return try body() } catch {
            if error.code == .corrupt { damage.note(error) }
            throw error
        }
    }

    /// Ends snapshots that are being read, waits for reads that run, and lets go of the file.
    func close() {
        let streams = pool.withLock { pool in
            pool.environment = nil
            pool.idle.removeAll()
            return pool.streams.values.compactMap(\.stream)
        }
        for stream in streams { stream.end() }
        pool.wait { $0.busy == 0 && $0.streams.isEmpty ? () : nil }
    }

    /// Lets later reads see another file with the same tables, if `move` succeeds. Reads and
    /// snapshots that run finish on the old one. Throws after `close`, without calling `move`.
    func replace(
        by environment: Environment, _ move: () throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) {
        try pool.withLock { pool throws(KeyspaceError) in
            guard pool.environment != nil else { throw .closed }
            try move()
            pool.environment = environment
            pool.idle.removeAll()
        }
    }

    /// A snapshot with a read transaction of its own. It counts until it says `streamEnded`:
    /// whoever lets go of a file that was opened anew takes the new readers' slots with it.
    func stream(
        _ make: (consuming ReadTransaction, _ number: Int) throws(KeyspaceError) -> SnapshotStream
    ) throws(KeyspaceError) -> SnapshotStream {
        // Before it waits for a removal that is under way: no other one begins.
        let number = pool.withLock { pool in
            pool.lastStream += 1
            pool.streams[pool.lastStream] = OpenStream()
            return pool.lastStream
        }
        let stream: SnapshotStream
        do throws(KeyspaceError) {
            let environment = pool.wait { $0.isRemoving ? nil : .some($0.environment) }
            guard let environment else { throw .closed }
            stream = try noting { () throws(KeyspaceError) in
                let transaction = try lmdb { () throws(LMDBError) in try environment.beginRead() }
                return try make(transaction, number)
            }
        } catch {
            streamEnded(number)
            throw error
        }
        let isOpen = pool.withLock { pool in
            pool.streams[number]?.stream = stream
            return pool.environment != nil
        }
        if !isOpen { stream.end() }
        return stream
    }

    func streamEnded(_ number: Int) {
        pool.wakeAll { $0.streams[number] = nil }
    }

    /// The records up to a revision may go, as far as this snapshot is concerned.
    func stream(_ number: Int, passed revision: Int64) {
        pool.withLock { $0.streams[number]?.passed = revision }
    }

    /// Up to which revision compacted records may be removed: not those that a snapshot has yet to
    /// read. None is begun before `endRemoval`.
    func beginRemoval() -> Int64 {
        pool.withLock { pool in
            pool.isRemoving = true
            if Mutant.isOn(.compactionOvertakesSnapshot) { return .max }
            return pool.streams.values.reduce(.max) { min($0, $1.passed) }
        }
    }

    func endRemoval() {
        pool.wakeAll { $0.isRemoving = false }
    }

    private func take() throws(KeyspaceError) -> Reader? {
        let turn = pool.wait { pool -> Turn? in
            guard let environment = pool.environment else { return .closed }
            if let reader = pool.idle.popLast() {
                pool.busy += 1
                return .use(reader)
            }
            if pool.busy >= Self.readersMax { return nil }
            pool.busy += 1
            return .make(environment)
        }
        do throws(LMDBError) {
            switch turn {
            case .closed: return nil
            case .use(let reader):
                try reader.transaction.renew()
                return reader
            case .make(let environment): return try Reader(environment)
            }
        } catch {
            finish(nil)
            throw KeyspaceError(error)
        }
    }

    private func put(back reader: Reader) {
        reader.transaction.reset()
        reader.use.end()
        finish(reader)
    }

    private func finish(_ reader: Reader?) {
        pool.wakeAll { pool in
            if pool.environment == nil {
                // Before it counts as done: once all are, the file may be opened anew, and what
                // lets go of it then would take the new readers' slots with it.
                reader?.end()
            } else if let reader, reader.file == pool.environment.map(ObjectIdentifier.init) {
                pool.idle.append(reader)
            }
            pool.busy -= 1
        }
    }
}
