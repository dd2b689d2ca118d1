import Basics
import Host
import Raft
import ReplicaCore
import WriteAheadLog

/// The log's thread: writes what waits as one batch, syncs once, then lets go of what depended
/// on it.
///
/// While a sync is under way the next batch gathers: that is group commit.
final class LogWriter: @unchecked Sendable {
    // Sendable because `log` belongs to the log's thread once it runs, and `thread` to whoever
    // starts and stops it.
    private let log: WriteAheadLog
    private let inbox: Mailbox<ReplicaInput>
    private let mailbox = Mailbox<Work>(limit: .max)
    private let metrics: ReplicaMetrics
    /// Segments of entries before this one are to go; 0 if there are none.
    private var coveredBefore: UInt64 = 0
    private var thread: OSThread?
    /// Why the log took nothing more. Written by the log's thread, read after its end.
    private var failure: ReplicaFailure?
    private let owner: OwningThread = OwningThread()

    private enum Work: Sendable {
        case log(LogWork)
        case stop
    }

    init(log: WriteAheadLog, inbox: Mailbox<ReplicaInput>, metrics: ReplicaMetrics) {
        self.log = log
        self.metrics = metrics
        self.inbox = inbox
    }

    func start(sending transport: PeerTransport) {
        thread = OSThread.start("log") { self.run(transport) }
    }

    func add(_ work: LogWork) {
        mailbox.sendAlways(.log(work))
    }

    /// Ends the thread after the work that waits. Throws if some of it could not be done: nobody
    /// reads the inbox any more.
    func stop() throws(ReplicaFailure) {
        mailbox.sendAlways(.stop)
        thread?.join()
        thread = nil
        if let failure { throw failure }
    }

    private func run(_ transport: PeerTransport) {
        owner.assertCurrent()
        var batch: [Work] = []
        var isStopping = false
        do throws(LogError) {
            while !isStopping {
                mailbox.take(into: &batch, until: coveredBefore == 0 ? nil : .now())
                if !batch.isEmpty { isStopping = try handle(batch, transport) }
                // One segment between two batches: each costs changes of the file system, for which
                // writes wait.
                if coveredBefore > 0, try !log.releaseSegment(before: coveredBefore) {
                    coveredBefore = 0
                }
            }
            log.close()
        } catch {
            let failure = ReplicaFailure(error)
            self.failure = failure
            inbox.sendAlways(.failed(failure))
        }
    }

    /// Returns whether the thread should end.
    private func handle(
        _ batch: [Work], _ transport: PeerTransport
    ) throws(LogError) -> Bool {
        var began = MonotonicTime.now()
        var written = LogBatch()
        var isStopping = false
        for work in batch {
            switch work {
            case .log(let work): try written.write(work, to: log)
            case .stop: isStopping = true
            }
            if written.isFull {
                try finish(written, from: began, transport)
                written = LogBatch()
                began = .now()
            }
        }
        try finish(written, from: began, transport)
        return isStopping
    }

    private func finish(
        _ written: LogBatch, from began: MonotonicTime, _ transport: PeerTransport
    ) throws(LogError) {
        owner.assertCurrent()
        try log.flush()
        let syncBegan = MonotonicTime.now()
        if try log.sync() {
            metrics.logAppend.observe(from: began, to: syncBegan)
            let ended = MonotonicTime.now()
            metrics.logSync.observe(from: syncBegan, to: ended)
            metrics.logWrite.observe(from: began, to: ended)
        }
        transport.loop.gather {
            transport.send(written.messages)
            for report in written.reports(log) { inbox.sendAlways(report) }
        }
        coveredBefore = max(coveredBefore, written.coveredBefore)
    }
}
