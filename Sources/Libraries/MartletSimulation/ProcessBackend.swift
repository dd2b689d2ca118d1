import Basics
import Simulator
import Store

/// Gives the library a simulated process's connection, clock and randomness, and queues the jobs of
/// its tasks until the simulation runs them.
final class ProcessBackend: StoreBackend, TaskExecutor {
    private struct Interrupt {
        let run: @Sendable () -> Void
    }

    let process: ClientProcess
    /// A job that another thread adds has been woken by something outside the simulation.
    private let queue: Locked<(jobs: [UnownedJob], hasStrayed: Bool)> = Locked(([], false))

    init(_ process: ClientProcess) { self.process = process }

    var hasStrayed: Bool { process.hasStrayed || queue.withLock { $0.hasStrayed } }

    // MARK: Tasks

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.withLock {
            $0.jobs.append(job)
            if !process.isOnItsThread { $0.hasStrayed = true }
        }
    }

    /// Runs any one of the jobs that are ready, so that seeds differ in how tasks interleave.
    /// Returns false if there is none.
    func runOneJob() -> Bool {
        let job: UnownedJob? = queue.withLock { queue in
            guard queue.jobs.count > 1 else { return queue.jobs.popLast() }
            queue.jobs.swapAt(
                Int(process.randomBits() % UInt64(queue.jobs.count)), queue.jobs.count - 1)
            return queue.jobs.popLast()
        }
        unsafe job?.runSynchronously(on: asUnownedTaskExecutor())
        return job != nil
    }

    // MARK: The library's needs

    var executor: (any TaskExecutor)? { self }
    var now: Duration { .microseconds(process.now) }

    func store() throws(EmbeddedStoreError) -> any Store { process }

    func randomBits() -> UInt64 { process.randomBits() }

    func sleep(until time: Duration) async throws {
        let microseconds = UInt64(
            clamping: (time.attoseconds + 999_999_999_999) / 1_000_000_000_000)
        let interrupt: Locked<Interrupt?> = Locked(nil)
        let result: Result<Void, StoreError> = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                // Even the shortest sleep takes time, or a loop of them would stop the clock.
                let end: UInt64 = min(max(microseconds, process.now + 1), 1 << 62)
                let cancel = process.wake(at: end) { continuation.resume(returning: $0) }
                if Task.isCancelled {
                    cancel()
                } else {
                    interrupt.withLock { $0 = Interrupt(run: cancel) }
                }
            }
        } onCancel: {
            interrupt.withLock { $0 }?.run()
        }
        if case .failure = result { throw CancellationError() }
    }
}
