import Basics
import Host
import LMDB

/// The entries that were applied since a copy of the keyspace was begun.
struct Backlog {
    /// Beyond this the copy is given up: it would never catch up.
    static let bytesMax: Int = 256 << 20

    private(set) var batches: [[AppliedEntry]] = []
    private(set) var bytes: Int = 0

    mutating func add(_ batch: [AppliedEntry]) {
        guard !batch.isEmpty, bytes <= Self.bytesMax else { return }
        bytes += batch.reduce(0) { $0 + 64 + $1.command.encode().count }
        batches.append(
            batch.map {
                AppliedEntry(index: $0.index, term: $0.term, command: $0.command, isAwaited: false)
            })
    }
}

extension Keyspace {
    /// What is left for the last round, during which `apply` waits.
    private static let finalBytesMax: Int = 256 << 10
    private static let roundsMax: Int = 20

    /// Replaces the file by a copy without free pages. Writes, reads, watches and snapshots go on.
    ///
    /// The copy takes the file's place by a rename, once it has applied the same entries and has
    /// the same hash. After an error or a kill at any point, one whole file is in place.
    /// One call at a time.
    ///
    /// - Parameter scratch: a directory to make and remove, on the same file system.
    public func defragment(in scratch: String) throws(KeyspaceError) {
        // Held to the end, so that freeing the old file's blocks holds up nobody else.
        guard let old: Environment = readers.environment else { throw .closed }
        Files.remove(scratch)
        defer { withExtendedLifetime(old) { Files.remove(scratch) } }
        try Self.onFiles { () throws(FileError) in try Files.makeDirectory(scratch, mode: 0o700) }
        backlog.withLock { $0 = Backlog() }
        defer { backlog.withLock { $0 = nil } }
        try lmdb { () throws(LMDBError) in try old.copy(to: scratch) }
        var own = Options()
        (own.mapBytes, own.inMapBytesMax) = (options.mapBytes, options.inMapBytesMax)
        own.servesHistoryOnCaller = true
        let copy: Keyspace = try Keyspace.open(directory: scratch, options: own)
        defer { copy.stop() }
        guard copy.fileBytesMax == fileBytesMax else {
            throw KeyspaceError(.noSpace, "there is no address space for a second keyspace file")
        }
        try copy.sync()
        for _ in 0..<Self.roundsMax {
            let taken: Backlog = backlog.withLock { backlog in
                defer { backlog = Backlog() }
                return backlog ?? Backlog()
            }
            try copy.replay(taken)
            if taken.bytes <= Self.finalBytesMax { break }
        }
        try backlog.withLock { backlog throws(KeyspaceError) in
            try copy.replay(backlog ?? Backlog())
            backlog = nil
            try adopt(copy)
        }
        try Self.onFiles { () throws(FileError) in try Files.sync(directory: directory) }
    }

    private func replay(_ backlog: Backlog) throws(KeyspaceError) {
        guard backlog.bytes <= Backlog.bytesMax else {
            throw KeyspaceError(.inputOutput, "too much was written during the copy; try again")
        }
        for batch in backlog.batches { _ = try apply(batch) }
    }

    /// While nothing is applied.
    private func adopt(_ copy: Keyspace) throws(KeyspaceError) {
        guard let environment = copy.readers.environment, copy.state == state, copy.hash == hash,
            copy.readers.tables.all == readers.tables.all
        else { throw KeyspaceError(.inputOutput, "the copy differs from the keyspace") }
        try readers.replace(by: environment) { () throws(KeyspaceError) in
            // The lock file first: one that nobody holds is set up anew, whatever file it meets.
            for name in ["lock.mdb", Self.fileName] {
                try Self.onFiles { () throws(FileError) in
                    try Files.rename("\(copy.directory)/\(name)", to: "\(directory)/\(name)")
                }
            }
        }
        // The two may differ in how far they have removed what is compacted.
        let adopted: StoredState = copy.stored.withLock { $0 }
        stored.withLock { $0 = adopted }
        compactionWaiters.reached(adopted.compactDone)
    }

    private static func onFiles(_ body: () throws(FileError) -> Void) throws(KeyspaceError) {
        do { try body() } catch {
            throw KeyspaceError(error.code.meansNoRoom ? .noSpace : .inputOutput, "\(error)")
        }
    }
}
