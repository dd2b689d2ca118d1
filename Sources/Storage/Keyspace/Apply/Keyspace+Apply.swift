public import Basics
import LMDB

extension Keyspace {
    /// Of a batch's changes, so many make a compaction go faster, whose findings take memory.
    private static let compactingChangesMax: Int = 16_384

    /// Applies committed entries in order, in one transaction of the file. Entries up to the
    /// applied index are skipped and answer `none`; a gap is a programming error. After an
    /// error nothing of the batch took effect.
    public func apply(
        _ batch: [AppliedEntry], pulse: Pulse? = nil
    ) throws(KeyspaceError) -> [CommandResult] {
        if batch.isEmpty { return [] }
        var results: [CommandResult] = []
        results.reserveCapacity(batch.count)
        let events = BatchEvents(
            loadsPrevious: hub.wantsPrevious, bytesMax: options.recentEventBytesMax)
        let removable = stored.withLock { $0.isCompacting } ? readers.beginRemoval() : nil
        defer { if removable != nil { readers.endRemoval() } }
        try change(events, batch) { applier throws(KeyspaceError) in
            (applier.pulse, applier.keysPerPage) = (pulse, options.deletedKeysPerPage)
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
            try applier.removeCompacted(
                records: max(options.compactionRecordsPerApply, 2 * written), through: removable)
        }
        return results
    }

    /// Carries on with removing what is compacted; true while there is more that may go: not what a
    /// snapshot has yet to read. For idle times: `apply` does it too.
    @discardableResult
    public func compactStep() throws(KeyspaceError) -> Bool {
        try compactStep(records: options.compactionRecordsPerStep)
    }

    public func compactStep(records: Int) throws(KeyspaceError) -> Bool {
        let before = stored.withLock { $0 }
        guard before.isCompacting else { return false }
        let removable = readers.beginRemoval()
        defer { readers.endRemoval() }
        guard before.compactScan.revision <= removable else { return false }
        try change { applier throws(KeyspaceError) in
            try applier.removeCompacted(records: records, through: removable)
        }
        return stored.withLock { $0.isCompacting && $0.compactScan.revision <= removable }
    }

    /// Stores or, with nil, removes a named blob.
    public func setMeta(_ name: String, _ value: Bytes?) throws(KeyspaceError) {
        try change { applier throws(KeyspaceError) in
            try applier.putBlob(name, value)
        }
    }

    /// Runs `body` in a write transaction, commits, and lets the world know.
    ///
    /// - Parameter batch: the entries that `body` applies, for the metrics.
    func change(
        _ events: BatchEvents = BatchEvents(), _ batch: [AppliedEntry] = [],
        _ body: (inout Applier) throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) {
        try backlog.withLock { backlog throws(KeyspaceError) in
            try commit(events, batch, body)
            backlog?.add(batch)
        }
    }

    private func commit(
        _ events: BatchEvents, _ batch: [AppliedEntry],
        _ body: (inout Applier) throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) {
        guard let environment = readers.environment else {
            throw KeyspaceError(.inputOutput, "the keyspace is closed")
        }
        let began = MonotonicTime.now()
        try releaseSpares(for: batch, in: environment)
        let transaction = try lmdb { () throws(LMDBError) in
            try environment.beginWrite(fillsAhead: !isOnEventLoop.withLock { $0 })
        }
        var applier = unsafe Applier(
            transaction.changes, readers.tables, stored.withLock { $0 },
            events: events, auth: auth)
        try readers.noting { () throws(KeyspaceError) in
            try body(&applier)
            try applier.storeState()
        }
        if applier.auth !== auth { publish(applier.auth) }
        let commitBegan = MonotonicTime.now()
        do throws(LMDBError) { try transaction.commit() } catch { throw KeyspaceError(error) }
        options.metrics.applied(
            batch, applier.events, began: began, commitBegan: commitBegan, ended: .now())
        let after = applier.stored
        stored.withLock { $0 = after }
        if applier.largestUpdateBytes >= options.packing.deltas.valueBytesMin {
            packer.noteLargeUpdate(at: after.state.revision)
        }
        hub.publish(applier.events.groups, after.state)
        compactionWaiters.reached(after.compactDone)
    }

    /// Before the commit, so that nobody sees data of an entry by rights that ended before it.
    private func publish(_ auth: AuthSnapshot) {
        currentAuth.withLock { $0 = auth }
        hub.take(auth)
    }
}
