public import Basics
import LMDB

extension Keyspace {
    /// Of a batch's changes, so many make a compaction go faster, whose findings take memory.
    private static let compactingChangesMax: Int = 16_384

    /// For each record that a step of a compaction may take, it may take so many chunks.
    private static let chunksPerRecord: Int = 2

    /// Applies committed entries in order, as one change of the tables. Entries up to the
    /// applied index are skipped and answer `none`; a gap is a programming error. After an
    /// error nothing of the batch took effect.
    public func apply(
        _ batch: [AppliedEntry], pulse: Pulse? = nil
    ) throws(KeyspaceError) -> [CommandResult] {
        if batch.isEmpty { return [] }
        var results: [CommandResult] = []
        results.reserveCapacity(batch.count)
        // A watcher that comes meanwhile reads history.
        let events = BatchEvents(
            loadsPrevious: hub.wantsPrevious, bytesMax: isWatched ? options.recentEventBytesMax : 0)
        let removable = stored.withLock { $0.isCompacting } ? readers.beginRemoval() : nil
        defer { if removable != nil { readers.endRemoval() } }
        try change(events, batch, pulse: pulse) { applier throws(KeyspaceError) in
            applier.keysPerPage = options.deletedKeysPerPage
            applier.answerBytesLeft = options.answerBytesLeft
            for entry in batch {
                let applied = applier.stored.state.appliedIndex
                if entry.index <= applied {
                    results.append(.none)
                    continue
                }
                precondition(entry.index == applied + 1, "entry \(entry.index) after \(applied)")
                results.append(try applier.apply(entry))
            }
            guard let removable else { return }
            // Twice what was written, so that a compaction ends however much is written beside it.
            let written = min(applier.events.count, Self.compactingChangesMax)
            let records: Int = max(options.compactionRecordsPerApply, 2 * written)
            let chunks: Int = RecordHeader.chunks(ofContentBytes: applier.events.putBytes)
            try applier.removeCompacted(
                records: records, chunksMax: Self.chunksPerRecord * records + 2 * chunks,
                through: removable)
        }
        return results
    }

    /// Carries on with removing what is compacted; true while there is more that may go: not what a
    /// snapshot has yet to read. For idle times: `apply` does it too.
    @discardableResult
    public func compactStep(pulse: Pulse? = nil) throws(KeyspaceError) -> Bool {
        try compactStep(records: options.compactionRecordsPerStep, pulse: pulse)
    }

    public func compactStep(records: Int, pulse: Pulse? = nil) throws(KeyspaceError) -> Bool {
        let before = stored.withLock { $0 }
        guard before.isCompacting else { return false }
        let removable = readers.beginRemoval()
        defer { readers.endRemoval() }
        guard before.compactScan.revision <= removable else { return false }
        try change(pulse: pulse) { applier throws(KeyspaceError) in
            try applier.removeCompacted(
                records: records, chunksMax: Self.chunksPerRecord * records, through: removable)
        }
        return stored.withLock { $0.isCompacting && $0.compactScan.revision <= removable }
    }

    /// Whether any watch is open.
    public var isWatched: Bool { hub.hasWatchers }

    /// Whether `compactStep` is in the middle of its work.
    public var isCompacting: Bool { stored.withLock { $0.isCompacting } }

    /// Stores or, with nil, removes a named blob. No log has it, so it is committed at once.
    public func setMeta(_ name: String, _ value: Bytes?) throws(KeyspaceError) {
        try change { applier throws(KeyspaceError) in
            try applier.putBlob(name, value)
        }
        if options.buffer.defersCommits { try sync() }
    }

    /// Runs `body` as one change of the tables, publishes that, and lets the world know.
    ///
    /// - Parameter batch: the entries that `body` applies, for the metrics.
    func change(
        _ events: BatchEvents = BatchEvents(), _ batch: [AppliedEntry] = [], pulse: Pulse? = nil,
        _ body: (inout Applier) throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) {
        try backlog.withLock { backlog throws(KeyspaceError) in
            let began = MonotonicTime.now()
            let (applier, removed) = try readers.write { file, reader throws(KeyspaceError) in
                if file.load.bytes / 2 > file.rules.commitBytes {
                    try commitAll(file, pulse: pulse)
                }
                let change = try BufferedChange(file, reader, readers.tables, pulse: pulse)
                return (try run(body, as: change, events, pulse), file.filed.compactDone)
            }
            options.metrics.applied(batch, applier.events, began: began, ended: .now())
            announce(applier)
            compactionWaiters.reached(removed)
            backlog?.add(batch)
        }
    }

    private func run(
        _ body: (inout Applier) throws(KeyspaceError) -> Void, as change: BufferedChange,
        _ events: BatchEvents, _ pulse: Pulse?
    ) throws(KeyspaceError) -> Applier {
        var applier = unsafe Applier(
            change.changes, readers.tables, stored.withLock { $0 }, events: events, auth: auth)
        (applier.source, applier.pulse) = (change, pulse)
        do throws(KeyspaceError) {
            try body(&applier)
            try applier.storeState()
            if applier.auth !== auth { publish(applier.auth) }
            try change.finish(applier.stored)
        } catch {
            change.abandon(for: error)
            throw error
        }
        // What is returned must not keep the file open.
        applier.source = nil
        return applier
    }

    private func announce(_ applier: Applier) {
        let after: StoredState = applier.stored
        stored.withLock { $0 = after }
        appliedNote.withLock {
            $0?.store(index: after.state.appliedIndex, term: after.state.appliedTerm)
        }
        packer.notePuts(bytes: applier.events.putBytes)
        if applier.largestUpdateBytes >= options.packing.deltas.valueBytesMin {
            packer.noteLargeUpdate(at: after.state.revision)
        }
        hub.publish(applier.events.groups, after.state)
    }

    /// Before the change is published, so that no right that has ended shows the entry's data.
    private func publish(_ auth: AuthSnapshot) {
        currentAuth.withLock { $0 = auth }
        hub.take(auth)
    }
}
