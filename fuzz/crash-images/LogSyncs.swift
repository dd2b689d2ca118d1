import Basics
import CRecorder
import Glibc
import WriteAheadLog

/// Makes a log durable in both of production's ways, so that one recording holds both and the
/// changes between them: through io_uring, and with the blocking calls of the log's thread.
enum LogSyncs {
    // Everything here happens on the program's one thread.
    nonisolated(unsafe) private static let ring: LogRing? = LogRing()
    private static let random: Locked<SeededRandom> = Locked(SeededRandom(seed: 1))

    static func sync(_ log: WriteAheadLog) throws(LogError) {
        if random.withLock({ $0.chance(2, in: 3) }), let ring: LogRing = unsafe ring,
            log.submit(to: ring), log.complete(result(of: ring))
        {
            return
        }
        try log.sync()
        log.prepareForRing()
    }

    /// Says how much of the last recording went through io_uring.
    static func summary() -> String {
        let count: Int = (0..<Int(recorder_count())).count {
            unsafe recorder_operation_at($0).kind == RECORDER_SYNC_RANGE
        }
        return count > 0
            ? "\(count) frames were written through io_uring"
            : "io_uring is not covered; it needs Linux 6.1 and a directory that takes direct writes"
    }

    private static func result(of ring: LogRing) -> Int32 {
        var notifier = pollfd(fd: ring.notifier, events: Int16(POLLIN), revents: 0)
        var count: UInt64 = 0
        while true {
            unsafe poll(&notifier, 1, -1)
            unsafe read(ring.notifier, &count, 8)
            if case .ended(let result) = ring.poll() { return result }
        }
    }
}
