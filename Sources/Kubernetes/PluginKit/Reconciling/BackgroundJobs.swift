import Basics
import ObjectCache

/// Runs the jobs of plans during one term of leadership, and cancels them when it is released.
final class BackgroundJobs {
    private let wakeup: Wakeup
    private let finished: Locked<[Int]> = Locked([])
    private var running: [Int: (key: WorkKey, task: Task<Void, Never>)] = [:]
    private var count: Int = 0

    init(wakeup: Wakeup) {
        self.wakeup = wakeup
    }

    deinit {
        for job in running.values { job.task.cancel() }
    }

    func start(_ job: @escaping Plan.Job, for key: WorkKey) {
        count += 1
        let task: Task<Void, Never> = Task { [finished, wakeup, count] in
            await job()
            finished.withLock { $0.append(count) }
            wakeup.signal()
        }
        running[count] = (key, task)
    }

    /// Returns once no job runs.
    func finish() async {
        for job in running.values { await job.task.value }
    }

    /// The keys whose jobs have ended since the last call.
    func takeFinished() -> [WorkKey] {
        let numbers: [Int] = finished.withLock { numbers in
            defer { numbers = [] }
            return numbers
        }
        return numbers.compactMap { running.removeValue(forKey: $0)?.key }
    }
}
