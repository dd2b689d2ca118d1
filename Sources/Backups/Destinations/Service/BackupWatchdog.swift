import Basics
import Glibc
import Host
import Logging
import Stalls
import Supervisor
import Watchdog

/// Watches one blocking step of a backup worker, with the programs that it runs.
///
/// A step may rightly sleep for long, while a node copies a volume or a remote answers, and those
/// waits have deadlines. So only a thread that is held counts as having work, such as one on a dead
/// network share. Its counter is the CPU time that it has used.
enum BackupWatchdog {
    private static let programs: Set<String> = ["restic", "rclone", "age"]

    /// As `onThread`. A stalled program is killed, so that the step fails and is tried again.
    static func run<Value: Sendable>(_ step: @escaping @Sendable () throws -> Value) async throws
        -> Value
    {
        let worker: Locked<Int32?> = Locked(nil)
        async let _: Void = watch(worker)
        return try await onThread {
            let id: Substring? = Files.linkTarget("/proc/thread-self")?.split(separator: "/").last
            worker.withLock { $0 = id.flatMap { Int32($0) } }
            return try step()
        }
    }

    private static func watch(_ worker: Locked<Int32?>) async {
        let subject: String = "backup \(MonotonicTime.now().nanoseconds)"
        defer { ProgressReport.setStall(nil, of: subject) }
        var watch = ProcessWatch()
        while await Pulse.deadlines.nextBeat(ofMilliseconds: ProcessWatch.intervalMilliseconds) {
            let held: [KernelThread] = threads(worker.withLock { $0 }).filter(\.isHeld)
            let wasStalled: Bool = watch.verdict == .stalled
            watch.observe(
                Dictionary(held.map { ("\($0.id)", $0.runningNanoseconds) }) { first, _ in first },
                milliseconds: ProcessWatch.intervalMilliseconds,
                isExcused: held.contains(where: \.waitsForDisk))
            let stalled: [KernelThread] = held.filter { watch.stalledParts.contains("\($0.id)") }
            let sentence: String? = stalled.first.map {
                "the backup worker is stalled: "
                    + ($0.waitsForDisk ? "it waits for a disk" : "\($0.name) makes no progress")
            }
            ProgressReport.setStall(sentence, of: subject)
            if let sentence, !wasStalled {
                for line in [sentence] + stalled.map(\.whereabouts) { Logger.process.warning(line) }
            }
            guard watch.needsReplacement else { continue }
            for pid in Set(stalled.map(\.process)) where pid != getpid() { kill(pid, SIGKILL) }
            watch.restart(afterStall: true)
        }
    }

    /// Leaves out all threads if the kernel does not count CPU time.
    private static func threads(_ worker: Int32?) -> [KernelThread] {
        let own: [KernelThread] = KernelThread.all(of: getpid())
        let helpers: [KernelThread] = own.flatMap(\.children)
            .filter { KernelThread($0, of: $0).map { programs.contains($0.name) } == true }
            .flatMap(KernelThread.all)
        return (own.filter { $0.id == worker } + helpers).filter { $0.runningNanoseconds > 0 }
    }
}
