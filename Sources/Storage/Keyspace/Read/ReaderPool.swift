import Basics
import LMDB

/// The file with its buffer, and read transactions that are kept between uses.
///
/// A read borrows a transaction for as long as it takes; readers beyond the limit wait for one.
final class ReaderPool: Sendable {
    /// A snapshot that is read. Whoever reads it may drop it at any time.
    private struct OpenStream {
        weak var stream: SnapshotStream?
        /// It needs no record any more up to this revision.
        var passed: Int64 = 0
    }

    private struct Pool {
        var file: BufferedFile?
        var idle: [FileReader] = []
        /// Those who use the file now.
        var busy = 0
        /// Those that have not ended, by number.
        var streams: [Int: OpenStream] = [:]
        var lastStream = 0
        /// Compacted records are being taken out.
        var isRemoving = false
    }

    static let readersMax = 64
    /// Keys of sorted answers that clients have not taken yet.
    let sorted = MemoryBudget(limitBytes: 2 * RangeAnswer.sortedBytesMax)
    let tables: Tables
    private let pool: Monitor<Pool>

    let damage: DamageNote

    init(_ file: BufferedFile, _ tables: Tables, _ damage: DamageNote) {
        pool = Monitor(Pool(file: file))
        self.tables = tables
        self.damage = damage
    }

    /// Calls `body` with the newest state; nil after `close`.
    func read<Value>(
        _ body: (StateView) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value? {
        try borrow(limit: Self.readersMax) { file, reader throws(KeyspaceError) in
            unsafe try file.read(with: reader) { view throws(KeyspaceError) in
                try body(unsafe StateView(view, tables))
            }
        }
    }

    /// Lends the writer the file and a reader that is reset. It never waits for other readers.
    func write<Value>(
        _ body: (BufferedFile, FileReader) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value {
        guard let value: Value = try borrow(limit: .max, body) else { throw .closed }
        return value
    }

    /// Keeps the file open while `body` runs; nil after `close`.
    @discardableResult
    func withFile<Value, Failure: Error>(
        _ body: (BufferedFile) throws(Failure) -> Value
    ) throws(Failure) -> Value? {
        var file: BufferedFile? = pool.withLock { pool in
            if pool.file != nil { pool.busy += 1 }
            return pool.file
        }
        guard file != nil else { return nil }
        defer { finish(&file, nil) }
        return try file.map(body)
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
            pool.file = nil
            pool.idle.removeAll()
            return pool.streams.values.compactMap(\.stream)
        }
        for stream in streams { stream.end() }
        pool.wait { $0.busy == 0 && $0.streams.isEmpty ? () : nil }
    }

    /// Lets later reads see another file with the same tables, if `move` succeeds. Reads and
    /// snapshots that run finish on the old one. Throws after `close`, without calling `move`.
    func replace(
        by file: BufferedFile, _ move: () throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) {
        try pool.withLock { pool throws(KeyspaceError) in
            guard pool.file != nil else { throw .closed }
            try move()
            pool.file = file
            pool.idle.removeAll()
        }
    }

    /// A snapshot with a read transaction of its own. It counts until it says `streamEnded`:
    /// whoever lets go of a file that was opened anew takes the new readers' slots with it.
    func stream(
        _ make: (BufferedFile, _ number: Int) throws(KeyspaceError) -> SnapshotStream
    ) throws(KeyspaceError) -> SnapshotStream {
        // Before it waits for a removal that is under way: no other one begins.
        let number = pool.withLock { pool in
            pool.lastStream += 1
            pool.streams[pool.lastStream] = OpenStream()
            return pool.lastStream
        }
        let stream: SnapshotStream
        do throws(KeyspaceError) {
            pool.wait { $0.isRemoving ? nil : () }
            let made: SnapshotStream? = try withFile { file throws(KeyspaceError) in
                try noting { () throws(KeyspaceError) in try make(file, number) }
            }
            guard let made else { throw .closed }
            stream = made
        } catch {
            streamEnded(number)
            throw error
        }
        let isOpen = pool.withLock { pool in
            pool.streams[number]?.stream = stream
            return pool.file != nil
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

    private func borrow<Value>(
        limit: Int, _ body: (BufferedFile, FileReader) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value? {
        var (file, reader) = pool.wait { pool -> (BufferedFile?, FileReader?)? in
            guard pool.file != nil else { return (nil, nil) }
            guard pool.busy < limit else { return nil }
            pool.busy += 1
            return (pool.file, pool.idle.popLast())
        }
        guard file != nil else { return nil }
        defer { finish(&file, reader) }
        return try file.map { file throws(KeyspaceError) in
            let own: FileReader =
                if let reader { reader } else { try FileReader(file.environment) }
            reader = own
            own.use.begin()
            defer { own.use.end() }
            return try noting { () throws(KeyspaceError) in try body(file, own) }
        }
    }

    /// Lets go of the file before the use counts as done. Once all are, the file may be opened
    /// anew, and what lets go of it then would take the new readers' slots with it.
    private func finish(_ file: inout BufferedFile?, _ reader: FileReader?) {
        pool.wakeAll { pool in
            if let reader, pool.file === file { pool.idle.append(reader) } else { reader?.end() }
            file = nil
            pool.busy -= 1
        }
    }
}
