import Basics
import Host

/// Prepares batches of deltas and packed chunks on a thread that starts with the first one.
final class Packer: Sendable {
    private enum Phase {
        /// With the revision at which there was nothing more to do.
        case idle(doneAt: Int64?)
        case wanted(at: Int64)
        case working
        case ready(PackingScan.Batch)
        case stopped
    }

    private struct Inner {
        var phase: Phase = .idle(doneAt: nil)
        var scan: PackingScan
        var thread: OSThread?
        /// Without such a revision ahead of the scan, nothing is searched for deltas.
        var largeUpdateAt: Int64 = 0
        var makesDeltas: Bool = false
        /// What clients have put. Each step forgets a share of it.
        var recentBytes: Int = 0
        var isInBurst: Bool = false
        var spareBytes: Int64 = 0
        /// Steps that pass before deltas are looked for again.
        var gatheringSteps: Int = 0
    }

    /// About so many steps count for whether there is a burst.
    private static let recentSteps: Int = 8
    /// Once the thread has caught up with large updates, it lets those of so many steps gather.
    private static let gatheringSteps: Int = 8

    private let inner: Monitor<Inner>
    private let readers: ReaderPool
    private let rules: PackingRules
    private let worksOnCaller: Bool

    init(_ readers: ReaderPool, _ options: Keyspace.Options) {
        inner = Monitor(Inner(scan: PackingScan(options.packing)))
        self.readers = readers
        rules = options.packing
        worksOnCaller = options.servesHistoryOnCaller
    }

    func noteLargeUpdate(at revision: Int64) { inner.withLock { $0.largeUpdateAt = revision } }

    func notePuts(bytes: Int) { inner.withLock { $0.recentBytes += bytes } }

    /// Gives `move` the batch that is ready, and has the next one prepared. If `move` throws, it
    /// gets the same batch next time. Returns whether there may be more to do.
    func step(
        revision: Int64, spareBytes: Int64,
        _ move: (PackingScan.Batch) throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) -> Bool {
        let (phase, isInBurst, gathers): (Phase, Bool, Bool) = inner.withLock { inner in
            let share: Int = inner.recentBytes / Self.recentSteps
            inner.recentBytes -= share
            (inner.isInBurst, inner.spareBytes) = (share > rules.burstBytes, spareBytes)
            inner.gatheringSteps = max(0, inner.gatheringSteps - 1)
            return (inner.phase, inner.isInBurst, inner.gatheringSteps > 0)
        }
        switch phase {
        case .stopped, .idle(doneAt: revision): return false
        case .wanted, .working: return true
        case .ready(let batch): try move(batch)
        case .idle: break
        }
        let bytes: Int64? = try readers.read { view throws(KeyspaceError) in try view.plainBytes() }
        let makesDeltas: Bool = inner.withLock { inner in
            inner.makesDeltas = inner.largeUpdateAt > inner.scan.deltasDoneAt
            return inner.makesDeltas
        }
        guard let bytes, makesDeltas || bytes > rules.plainBytesMax(spareBytes: spareBytes) else {
            enter(.idle(doneAt: revision))
            return false
        }
        if makesDeltas ? gathers : isInBurst {
            enter(.idle(doneAt: nil))
        } else if worksOnCaller {
            prepare(at: revision)
        } else {
            enter(.wanted(at: revision))
        }
        return true
    }

    /// Prepares deltas on the caller's thread; nil if none are due.
    func nextDeltas() throws(KeyspaceError) -> PackingScan.Batch? {
        var scan: PackingScan = inner.withLock { $0.scan }
        guard inner.withLock({ $0.largeUpdateAt }) > scan.deltasDoneAt else { return nil }
        let batch = try readers.read { view throws(KeyspaceError) in try scan.nextDeltas(view) }
        inner.withLock { $0.scan = scan }
        return batch
    }

    func stop() {
        var thread: OSThread?
        inner.wakeAll { inner in
            inner.phase = .stopped
            swap(&thread, &inner.thread)
        }
        thread?.join()
    }

    private func enter(_ phase: Phase) {
        inner.wakeAll { inner in
            if case .stopped = inner.phase { return }
            inner.phase = phase
            if case .wanted = phase, inner.thread == nil {
                inner.thread = OSThread.start("packer", .background) { self.run() }
            }
        }
    }

    private func run() {
        while let revision: Int64 = inner.wait(Self.takeWork) { prepare(at: revision) }
    }

    private static func takeWork(_ inner: inout Inner) -> Int64?? {
        if case .stopped = inner.phase { return .some(nil) }
        guard case .wanted(let revision) = inner.phase else { return nil }
        inner.phase = .working
        return revision
    }

    private func prepare(at revision: Int64) {
        var scan: PackingScan = inner.withLock { $0.scan }
        let (makesDeltas, packs, spareBytes): (Bool, Bool, Int64) = inner.withLock {
            ($0.makesDeltas, !$0.isInBurst, $0.spareBytes)
        }
        // The pool reports damage. After any other error the next revision brings another try.
        let batch: PackingScan.Batch? = try? readers.read { view throws(KeyspaceError) in
            try scan.next(view, makesDeltas: makesDeltas, packs: packs, spareBytes: spareBytes)
        }
        guard let batch else { return enter(.idle(doneAt: revision)) }
        let hasCaughtUp: Bool = scan.deltasDoneAt >= revision && !(packs && batch.hasMore)
        inner.withLock { inner in
            inner.scan = scan
            if hasCaughtUp, !worksOnCaller { inner.gatheringSteps = Self.gatheringSteps }
        }
        let isEmpty: Bool = batch.chunks.isEmpty && batch.deltas.isEmpty
        enter(isEmpty ? .idle(doneAt: batch.hasMore ? nil : revision) : .ready(batch))
    }
}

extension Keyspace {
    /// Stores all deltas that are due, on the caller's thread. Only before the first `packStep`.
    public func makeDeltas() throws(KeyspaceError) {
        while let batch: PackingScan.Batch = try packer.nextDeltas() {
            guard !batch.deltas.isEmpty else { continue }
            try change { applier throws(KeyspaceError) in
                try applier.move(batch)
            }
        }
    }

    /// Carries on with packing old records; true while there may be more. The caller only moves
    /// chunks that another thread has compressed. Nothing changes that a client can read.
    ///
    /// - Parameter spareBytes: how much the replica can easily afford to leave unpacked.
    @discardableResult
    public func packStep(spareBytes: Int64 = 0, pulse: Pulse? = nil) throws(KeyspaceError) -> Bool {
        // A copy that is being made would not get the batch.
        guard backlog.withLock({ $0 == nil }) else { return true }
        do throws(KeyspaceError) {
            return try packer.step(revision: revision, spareBytes: spareBytes) {
                batch throws(KeyspaceError) in
                for part in batch.parts {
                    try change(pulse: pulse) { applier throws(KeyspaceError) in
                        try applier.move(part)
                    }
                }
            }
        } catch {
            // Packing can wait for room.
            guard error.code == .noSpace else { throw error }
            return false
        }
    }
}
