import Basics
import Glibc
import Host
import Logging
import Stalls
import Supervisor
import VolumeCopies
import Watchdog

/// Watches one blocking step of a backup worker, with the programs that it runs.
///
/// The step as a whole has a `StepProgress`. A thread that is held, such as one on a dead network
/// share, also has its CPU time as a counter, so that the work of others does not hide it.
final class BackupWatchdog: Sendable {
    private static let current: TaskLocal<BackupWatchdog?> = TaskLocal(wrappedValue: nil)
    private static let wholeStep: String = "step"

    private let programs: Set<String>
    private let worker: Locked<Int32?> = Locked(nil)
    private let waitsForNode: Locked<Bool> = Locked(false)

    private init(programs: Set<String>) { self.programs = programs }

    /// As `onThread`. A stalled program is killed, so that the step fails and is tried again.
    ///
    /// - Parameter programs: the names of those that the step may run.
    static func run<Value: Sendable>(
        _ programs: Set<String> = [], _ step: @escaping @Sendable () throws -> Value
    ) async throws -> Value {
        let watchdog = BackupWatchdog(programs: programs)
        async let _: Void = watchdog.watch()
        return try await onThread {
            let id: Substring? = Files.linkTarget("/proc/thread-self")?.split(separator: "/").last
            watchdog.worker.withLock { $0 = id.flatMap { Int32($0) } }
            return try current.withValue(watchdog, operation: step)
        }
    }

    /// Opens a node's volumes. Waiting for them is no stall of the worker: a node may copy for long
    /// before it sends a byte, and a silent one runs into the transfer's deadline.
    static func excusing(_ open: () throws -> VolumeEvent.Source) throws -> VolumeEvent.Source {
        let events: VolumeEvent.Source = try waitForNode(open)
        return { try waitForNode(events) }
    }

    private static func waitForNode<Value>(_ wait: () throws -> Value) rethrows -> Value {
        current.get()?.waitsForNode.withLock { $0 = true }
        defer { current.get()?.waitsForNode.withLock { $0 = false } }
        return try wait()
    }

    private func watch() async {
        let subject: String = "backup \(MonotonicTime.now().nanoseconds)"
        defer { ProgressReport.setStall(nil, of: subject) }
        var (watch, progress) = (ProcessWatch(), StepProgress())
        // A program that sleeps may be between two attempts, and would then end with a better
        // error. So it gets as long as a transfer.
        var sleep = ProgressWatch(
            stalledMilliseconds: UInt64(Restic.transferPatience.wholeMilliseconds),
            intervalMilliseconds: ProcessWatch.intervalMilliseconds)
        while await Pulse.deadlines.nextBeat(ofMilliseconds: ProcessWatch.intervalMilliseconds) {
            let all: [KernelThread] = KernelThread.all(of: getpid())
            let id: Int32? = worker.withLock { $0 }
            // Nothing can be judged if the kernel does not count CPU time.
            guard let own: KernelThread = all.first(where: { $0.id == id }),
                own.runningNanoseconds > 0
            else { continue }
            let helpers: [BackupProgram] = BackupProgram.all(named: programs, of: all)
            progress.observe(
                workerNanoseconds: own.runningNanoseconds,
                programs: Dictionary(helpers.map { ($0.pid, $0.reading) }) { first, _ in first })
            let threads: [KernelThread] = [own] + helpers.flatMap(\.threads)
            let held: [KernelThread] = threads.filter(\.isHeld)
            var counters = Dictionary(held.map { ("\($0.id)", $0.runningNanoseconds) }) { $1 }
            let hasWork: Bool = !own.isRunnable && !waitsForNode.withLock { $0 }
            if hasWork, held.isEmpty { counters[Self.wholeStep] = progress.counter }
            let wasStalled: Bool = watch.verdict == .stalled
            watch.observe(
                counters, milliseconds: ProcessWatch.intervalMilliseconds,
                isExcused: held.isEmpty || held.contains(where: \.waitsForDisk))
            sleep.observe(progress.counter, hasWork: counters[Self.wholeStep] != nil)
            let stalled: [KernelThread] =
                watch.stalledParts == [Self.wholeStep]
                ? threads : held.filter { watch.stalledParts.contains("\($0.id)") }
            let sentence: String? = stalled.first.map {
                "the backup worker is stalled: " + Self.cause(at: $0, helpers)
            }
            ProgressReport.setStall(sentence, of: subject)
            if let sentence, !wasStalled {
                let lines: [String] = [sentence] + stalled.prefix(200).map(\.whereabouts)
                for line in lines { Logger.process.warning(line) }
            }
            guard watch.needsReplacement || sleep.isStalled else { continue }
            let ended: Set<Int32> = Set(stalled.map(\.process)).subtracting([getpid()])
            for pid in ended { kill(pid, SIGKILL) }
            if !ended.isEmpty { watch.restart(afterStall: true) }
        }
    }

    private static func cause(at thread: KernelThread, _ helpers: [BackupProgram]) -> String {
        if thread.waitsForDisk { return "it waits for a disk" }
        if thread.isHeld {
            return (helpers.first { $0.pid == thread.process }?.name ?? "it") + " makes no progress"
        }
        if let name: String = helpers.first(where: \.hasConnection)?.name {
            return "\(name) gets no answer from its remote"
        }
        return (helpers.first?.name ?? "it") + " makes no progress"
    }
}
