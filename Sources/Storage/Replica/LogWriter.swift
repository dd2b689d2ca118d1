import Basics
import Host
import NIOCore
import Raft
import ReplicaCore
import WriteAheadLog

/// Writes what waits for the log as one batch, syncs once, then lets go of what depended on it.
/// While a sync is under way the next batch gathers: that is group commit.
///
/// The log has one holder at a time. The peers' event loop takes it for work that arises there, and
/// writes through io_uring without waiting. At the first step that could block, it passes the log
/// and the unfinished batch to the log's thread, which keeps them until nothing is left to do.
final class LogWriter: @unchecked Sendable {
    // Sendable because the variables belong to the log's holder, who changes through `queue`. The
    // loop alone uses `ring`, and whoever starts and stops the writer uses `thread`.

    private enum Holder { case nobody, loop, thread }

    private struct Queue {
        var work: [LogWork] = []
        var holder: Holder = .nobody
        var isStopping: Bool = false
        /// Whether the loop has a ring, for which the thread must prepare each segment.
        var hasRing: Bool = false
    }

    private let log: WriteAheadLog
    private let inbox: Mailbox<ReplicaInput>
    private let transport: PeerTransport
    private let metrics: ReplicaMetrics
    private let queue: Locked<Queue> = Locked(Queue())
    /// Gets an item whenever the thread becomes the holder.
    private let turns: Mailbox<Void> = Mailbox(limit: .max)
    /// Work that has left the queue, and is in no batch yet.
    private var taken: ArraySlice<LogWork> = []
    private var batch: LogBatch = LogBatch()
    /// When the batch got its first work; nil while it has none.
    private var began: MonotonicTime?
    private var syncBegan: MonotonicTime = MonotonicTime(nanoseconds: 0)
    /// Segments of entries before this one are to go; 0 if there are none.
    private var coveredBefore: UInt64 = 0
    /// Why the log took nothing more. Written by the log's thread, read after its end.
    private var failure: ReplicaFailure?
    private var thread: OSThread?
    /// Made at its first use, so a replica without peers has none.
    private lazy var ring: LoopRing? = makeRing()

    init(log: WriteAheadLog, transport: PeerTransport, metrics: ReplicaMetrics) {
        self.log = log
        inbox = transport.inbox
        self.transport = transport
        self.metrics = metrics
    }

    func start() {
        thread = OSThread.start("log") { self.run() }
    }

    /// Never waits for the disk.
    func add(_ work: LogWork) {
        let wanted: Holder = isOnLoop && ring?.isUsable == true ? .loop : .thread
        guard claim(for: wanted, { $0.work.append(work) }) else { return }
        if wanted == .loop { writeOnLoop() } else { turns.sendAlways(()) }
    }

    /// Ends the thread after the write in flight and the work that waits; the loop must run until
    /// then. Throws if some of it could not be done: nobody reads the inbox any more.
    func stop() throws(ReplicaFailure) {
        assertOwner(!isOnLoop)
        if claim(for: .thread, { $0.isStopping = true }) { turns.sendAlways(()) }
        thread?.join()
        thread = nil
        if let failure { throw failure }
    }

    // MARK: Holding the log

    private var isOnLoop: Bool { transport.loop.eventLoop.inEventLoop }

    private func assertHolder() {
        assertOwner(queue.withLock { $0.holder } == (isOnLoop ? .loop : .thread))
    }

    /// Changes the queue, and returns whether that has made `holder` the holder. If not, the
    /// present one sees the change before it lets go.
    private func claim(for holder: Holder, _ change: (inout Queue) -> Void) -> Bool {
        queue.withLock { queue in
            change(&queue)
            guard queue.holder == .nobody else { return false }
            queue.holder = holder
            return true
        }
    }

    /// Lets go of the log, unless work or a stop waits.
    private func release() -> Bool {
        assertHolder()
        precondition(began == nil && log.isDurable, "the log is released within a batch")
        guard taken.isEmpty, coveredBefore == 0 else { return false }
        return queue.withLock { queue in
            guard queue.work.isEmpty, !queue.isStopping else { return false }
            queue.holder = .nobody
            return true
        }
    }

    // MARK: A batch, for either holder

    /// Moves waiting work into the batch, in order, until the batch is full or `admits` says no.
    private func fill(while admits: (LogWork) -> Bool) throws(LogError) {
        assertHolder()
        let new: [LogWork] = queue.withLock { exchange(&$0.work, with: []) }
        if taken.isEmpty { taken = new[...] } else { taken += new }
        while !batch.isFull, let work: LogWork = taken.first, admits(work) {
            if began == nil { began = .now() }
            try batch.write(work, to: log)
            taken.removeFirst()
        }
        // A slice keeps what was removed from it.
        taken = Array(taken)[...]
    }

    /// Sends the acknowledgements of the batch, and tells the core.
    private func finish(hasSynced: Bool) {
        assertHolder()
        precondition(log.isDurable, "a batch is acknowledged before it is durable")
        guard let began: MonotonicTime = began.take() else { return }
        if hasSynced {
            let ended: MonotonicTime = .now()
            metrics.logAppend.observe(from: began, to: syncBegan)
            metrics.logSync.observe(from: syncBegan, to: ended)
            metrics.logWrite.observe(from: began, to: ended)
        }
        let written: LogBatch = exchange(&batch, with: LogBatch())
        transport.loop.gather {
            transport.send(written.messages)
            for report in written.reports(log) { inbox.sendAlways(report) }
        }
        coveredBefore = max(coveredBefore, written.coveredBefore)
    }

    // MARK: The event loop

    private func makeRing() -> LoopRing? {
        let ring = LoopRing(on: transport.loop.eventLoop) { [weak self] in self?.writeEnded($0) }
        queue.withLock { $0.hasRing = ring != nil }
        return ring
    }

    /// Returns with a write in flight, or without the log.
    private func writeOnLoop() {
        repeat {
            do throws(LogError) {
                try fill { work in
                    guard case .write(let write) = work else { return false }
                    return log.appendsInMemory(write.entries)
                }
            } catch {
                preconditionFailure("the event loop has touched a file of the log: \(error)")
            }
            // Without a batch, it is a stop that waits.
            guard taken.isEmpty, began != nil else { return passToThread() }
            guard log.isDurable else {
                guard ring?.submit(log) == true else { return passToThread() }
                syncBegan = .now()
                return
            }
            finish(hasSynced: false)
        } while !release()
    }

    private func writeEnded(_ result: Int32) {
        assertHolder()
        guard log.complete(result) else { return passToThread() }
        finish(hasSynced: true)
        if !release() { writeOnLoop() }
    }

    private func passToThread() {
        assertHolder()
        queue.withLock { $0.holder = .thread }
        turns.sendAlways(())
    }

    // MARK: The log's thread

    /// The thread is the holder when it ends, so nobody uses the log afterwards.
    private func run() {
        defer { log.close() }
        do throws(LogError) {
            repeat { turns.takeOne() } while try writeOnThread()
        } catch {
            let failure = ReplicaFailure(error)
            self.failure = failure
            inbox.sendAlways(.failed(failure))
        }
    }

    /// Returns true without the log, or false if the thread should end.
    private func writeOnThread() throws(LogError) -> Bool {
        repeat {
            let (isStopping, hasRing): (Bool, Bool) = queue.withLock { ($0.isStopping, $0.hasRing) }
            try fill { _ in true }
            try log.flush()
            syncBegan = .now()
            let hasSynced: Bool = try log.sync()
            if hasRing { log.prepareForRing() }
            finish(hasSynced: hasSynced)
            // One segment between two batches: each costs changes of the file system, for which
            // writes wait.
            if coveredBefore > 0, try !log.releaseSegment(before: coveredBefore) {
                coveredBefore = 0
            }
            if isStopping, taken.isEmpty { return false }
        } while !release()
        return true
    }
}
