import Basics
import Host
public import Keyspace
import ReplicaCore
import Synchronization
import WriteAheadLog

/// What a pass of the scrubber read.
public struct ScrubReport: Sendable {
    public var keyspace = Scrubber.Report()
    public var logSegments = 0
    public var logBytes: UInt64 = 0
}

/// Reads the whole keyspace file and log, slowly, again and again, and at once when asked.
///
/// Damage in the keyspace ends the replica, which then rebuilds itself: the keyspace says so to
/// the core. Damage in the log ends it too, if something is missing: opening fetches what is lost
/// from the peers.
final class ScrubService: Sendable {
    typealias Answer = @Sendable (Result<ScrubReport, StoreError>) -> Void

    private enum Request: Sendable {
        case now(Answer)
        case other(@Sendable () -> Void)
        case stop
    }

    private let settings: ReplicaSettings
    private let directory: ReplicaDirectory
    private let shared: ReplicaShared
    private let mailbox = Mailbox<Request>(limit: 16)
    private let thread: Locked<OSThread?> = Locked(nil)
    /// A pass as fast as it goes ends with its step, that of the log with an entry.
    private let isStopping = Atomic(false)
    private var isStopped: Bool { isStopping.load(ordering: .relaxed) }

    init(_ settings: ReplicaSettings, _ directory: ReplicaDirectory, _ shared: ReplicaShared) {
        self.settings = settings
        self.directory = directory
        self.shared = shared
    }

    func start() {
        let started = OSThread.start("scrub", .background) { self.run() }
        thread.withLock { $0 = started }
    }

    func stop() {
        isStopping.store(true, ordering: .relaxed)
        mailbox.sendAlways(.stop)
        thread.withLock { $0 }?.join()
    }

    /// Runs a whole pass as fast as it goes.
    func scrubNow(_ done: @escaping Answer) {
        if !mailbox.send(.now(done)) { done(.failure(.tooManyRequests)) }
    }

    /// Runs work between two steps, during which the file may be replaced. False if too much waits.
    func between(_ work: @escaping @Sendable () -> Void) -> Bool { mailbox.send(.other(work)) }

    private func run() {
        var batch: [Request] = []
        var schedule = ScrubSchedule(seconds: settings.scrubSeconds, now: .now())
        while true {
            mailbox.take(into: &batch, until: schedule.next)
            for request in batch {
                switch request {
                case .now(let done): done(scrubAll())
                case .other(let work): work()
                case .stop: return
                }
            }
            let isLate = schedule.turn(
                shared.keyspace.withLock({ $0 }), now: MonotonicTime.now,
                scrubLog: { _ = scrubLog() })
            guard isLate else { continue }
            settings.notice(
                "the scrubber is late: in \(settings.scrubSeconds) s it has read"
                    + " \(schedule.report.bytes >> 20) MiB of the keyspace so far")
        }
    }

    private func scrubAll() -> Result<ScrubReport, StoreError> {
        guard let keyspace = shared.keyspace.withLock({ $0 }) else { return .failure(.noLeader) }
        // Or the newest records would be read from memory. The core hears of a failure by itself.
        try? keyspace.sync()
        var scrubber = Scrubber()
        do throws(KeyspaceError) {
            while try scrubber.step(keyspace, bytesMax: 64 << 20, now: MonotonicTime.now) {
                if isStopped { return .failure(.stopped) }
            }
        } catch {
            return .failure(StoreError(error))
        }
        guard scrubber.report.isComplete else { return .failure(.stopped) }
        return scrubLog().map { log in
            ScrubReport(
                keyspace: scrubber.report, logSegments: log.segments.count,
                logBytes: log.segments.reduce(0) { $0 + $1.usedBytes })
        }
    }

    private func scrubLog() -> Result<LogScan, StoreError> {
        var found: [LogError] = []
        while found.count < LiveLog.looksMax {
            do throws(LogError) {
                return .success(
                    try LogScan.scan(
                        DirectoryLogFiles(path: directory.log, isReadOnly: true),
                        clusterID: settings.clusterID,
                        visit: { _, _, _ in self.isStopped ? "the rest is not read" : nil }))
            } catch {
                guard !isStopped else { return .failure(.stopped) }
                found.append(error)
            }
            LiveLog.pause()
        }
        let last = found[found.count - 1]
        guard last.fatalExit == .corrupt, found.allSatisfy({ $0 == last }) else {
            return .failure(StoreError(.unavailable, "martlet: the log cannot be read: \(last)"))
        }
        if isMissingNothing() {
            settings.notice("\(last); no data is missing")
        } else {
            shared.inbox.sendAlways(
                .failed(ReplicaFailure(nil, "the log is damaged and is mended: \(last)")))
        }
        return .failure(StoreError(.corrupt, "martlet: the log of this replica: \(last)"))
    }

    /// Whether the keyspace has all that damage of the log hit. The next start would find the log
    /// as damaged as it is now, and go on: ending would help nobody, and come with every pass.
    private func isMissingNothing() -> Bool {
        guard let keyspace = shared.keyspace.withLock({ $0 }) else { return false }
        // What only the buffer has would be lost with the log.
        try? keyspace.sync()
        guard let applied: UInt64 = keyspace.committedState?.appliedIndex else { return false }
        let files = DirectoryLogFiles(path: directory.log, isReadOnly: true)
        do throws(LogError) {
            let survey = try LogScan.survey(
                files, clusterID: settings.clusterID, visit: { _ in })
            return survey.isMissingNothing(ifApplied: applied)
        } catch {
            return false
        }
    }
}
