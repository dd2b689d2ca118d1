import Basics
import Dispatch

/// Runs asynchronous code that waits for nothing on the calling thread, to its end.
final class CallerThread: TaskExecutor {
    private let jobs: Locked<[UnownedJob]> = Locked([])
    /// Counts the jobs and the result.
    private let events: DispatchSemaphore = DispatchSemaphore(value: 0)

    static func run<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) throws
        -> Value
    {
        let executor = CallerThread()
        let result: Locked<Result<Value, any Error>?> = Locked(nil)
        Task(executorPreference: executor) {
            do {
                let value: Value = try await body()
                result.withLock { $0 = .success(value) }
            } catch {
                result.withLock { $0 = .failure(error) }
            }
            executor.events.signal()
        }
        while true {
            executor.events.wait()
            if let job: UnownedJob = executor.jobs.withLock({ $0.popLast() }) {
                unsafe job.runSynchronously(on: executor.asUnownedTaskExecutor())
            } else if let end = result.withLock({ $0 }) {
                return try end.get()
            }
        }
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        jobs.withLock { $0.append(job) }
        events.signal()
    }
}
