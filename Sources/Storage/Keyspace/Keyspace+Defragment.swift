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
        bytes += batch.reduce(0) { $0 + 64 + $1.command.encode().count + $1.command.omittedBytes }
        batches.append(
            batch.map {
                AppliedEntry(index: $0.index, term: $0.term, command: $0.command, isAwaited: false)
            })
    }
}

/// A copy of the keyspace without free pages, on its way to take the file's place.
public struct Defragmentation: Sendable {
    /// What is left for the last round, during which `apply` waits.
    private static let finalBytesMax: Int = 256 << 10

    fileprivate let keyspace: Keyspace
    fileprivate let copy: Keyspace
    /// Held to the end, so that freeing the old file's blocks holds up nobody else.
    fileprivate let old: Environment

    /// Applies to the copy what the keyspace has applied meanwhile. True if that was little.
    public func catchUp() throws(KeyspaceError) -> Bool {
        let taken: Backlog = keyspace.backlog.withLock { backlog in
            defer { backlog = Backlog() }
            return backlog ?? Backlog()
        }
        try copy.replay(taken)
        try copy.sync()
        return taken.bytes <= Self.finalBytesMax
    }

    /// Applies the rest, and puts the copy in the file's place.
    public func finish() throws(KeyspaceError) {
        // Waits for a commit that is under way now, and not while `apply` waits too.
        try keyspace.finishCommit()
        try keyspace.backlog.withLock { backlog throws(KeyspaceError) in
            if !Mutant.isOn(.defragmentDropsBacklog) { try copy.replay(backlog ?? Backlog()) }
            backlog = nil
            // The log may let go of whatever the old file has, so the new one must have it durably.
            try copy.sync()
            try keyspace.adopt(copy)
        }
    }

    /// Removes what is left, finished or not.
    public func end() {
        copy.stop()
        withExtendedLifetime(old) { keyspace.endDefragmenting(in: copy.directory) }
    }
}

extension Keyspace {
    private static let roundsMax: Int = 20

    /// Replaces the file by a copy without free pages. Writes, reads, watches and snapshots go on.
    ///
    /// The copy takes the file's place by a rename, once it has applied the same entries and has
    /// the same hash. After an error or a kill at any point, one whole file is in place.
    /// One call at a time.
    ///
    /// - Parameter scratch: a directory to make and remove, on the same file system.
    public func defragment(in scratch: String) throws(KeyspaceError) {
        let work: Defragmentation = try beginDefragmenting(in: scratch)
        defer { work.end() }
        for _ in 0..<Self.roundsMax {
            if try work.catchUp() { break }
        }
        try work.finish()
    }

    /// The first step of `defragment(in:)`. The caller ends what it gets.
    public func beginDefragmenting(in scratch: String) throws(KeyspaceError) -> Defragmentation {
        guard let old: Environment = readers.withFile({ $0.environment }) else { throw .closed }
        Files.remove(scratch)
        do throws(KeyspaceError) {
            return Defragmentation(
                keyspace: self, copy: try makeCopy(of: old, in: scratch), old: old)
        } catch {
            endDefragmenting(in: scratch)
            throw error
        }
    }

    fileprivate func endDefragmenting(in scratch: String) {
        backlog.withLock { $0 = nil }
        Files.remove(scratch)
    }

    private func makeCopy(of old: Environment, in scratch: String) throws(KeyspaceError) -> Keyspace
    {
        try Self.onFiles { () throws(FileError) in try Files.makeDirectory(scratch, mode: 0o700) }
        backlog.withLock { $0 = Backlog() }
        // The backlog begins behind the buffer.
        if options.buffer.defersCommits { try sync() }
        try lmdb { () throws(LMDBError) in try old.copy(to: scratch) }
        guard try !UnfinishedChange.exists(in: scratch) else {
            throw KeyspaceError(.inputOutput, "a large change was under way; try again")
        }
        var own = Options()
        (own.mapBytes, own.buffer) = (options.mapBytes, options.buffer)
        own.servesHistoryOnCaller = true
        let copy: Keyspace = try Keyspace.open(directory: scratch, options: own)

        guard copy.fileBytesMax == fileBytesMax else {
            throw KeyspaceError(.noSpace, "there is no address space for a second keyspace file")
        }
        return copy
    }

    fileprivate func replay(_ backlog: Backlog) throws(KeyspaceError) {
        guard backlog.bytes <= Backlog.bytesMax else {
            throw KeyspaceError(.inputOutput, "too much was written during the copy; try again")
        }
        for batch in backlog.batches { _ = try apply(batch) }
    }

    /// No entry may be applied during this call.
    fileprivate func adopt(_ copy: Keyspace) throws(KeyspaceError) {
        let isSame: Bool = copy.state == state && copy.hash == hash
        guard let environment = copy.readers.withFile({ $0.environment }),
            isSame || Mutant.isOn(.defragmentDropsBacklog),
            copy.readers.tables.all == readers.tables.all
        else { throw KeyspaceError(.inputOutput, "the copy differs from the keyspace") }
        // The two may differ in how far they have removed what is compacted.
        let adopted: StoredState = copy.stored.withLock { $0 }
        // Until the rename is durable, only what the old file has counts as committed.
        guard let filed: StoredState = readers.withFile({ $0.filed }) else { throw .closed }
        let file = BufferedFile(environment, path: "\(directory)/\(Self.fileName)", filed, options)
        try readers.replace(by: file) { () throws(KeyspaceError) in
            // The lock file first: one that nobody holds is set up anew, whatever file it meets.
            for name in ["lock.mdb", Self.fileName] {
                try Self.onFiles { () throws(FileError) in
                    try Files.rename("\(copy.directory)/\(name)", to: "\(directory)/\(name)")
                }
            }
        }
        stored.withLock { $0 = adopted }
        do throws(KeyspaceError) { try Files.syncDirectory(directory) } catch {
            // A power cut could bring the old file back, without the commits that follow.
            file.fail(error)
            throw error
        }
        file.publish(filed: adopted)
        compactionWaiters.reached(adopted.compactDone)
    }

    fileprivate static func onFiles(_ body: () throws(FileError) -> Void) throws(KeyspaceError) {
        do { try body() } catch {
            throw KeyspaceError(error.code.meansNoRoom ? .noSpace : .inputOutput, "\(error)")
        }
    }
}
