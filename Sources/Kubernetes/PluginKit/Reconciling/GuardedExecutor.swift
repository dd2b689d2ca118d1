import Basics
import Dispatch
import Stalls

/// Runs one plugin's task on a queue of its own, so that it cannot starve other tasks, and keeps
/// a crash attributed across suspension points, where the thread may change.
final class GuardedExecutor: TaskExecutor {
    private let crashGuard: CrashGuard
    private let queue: DispatchQueue = DispatchQueue(label: "plugin")
    private let current: Locked<(component: String, subject: String)?> = Locked(nil)
    private let progress: ProgressCounter

    init(_ crashGuard: CrashGuard, plugin: String) {
        progress = ProgressCounter("the " + plugin)
        self.crashGuard = crashGuard
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let unowned = UnownedJob(job)
        queue.async { [self] in
            progress.begin()
            defer { progress.end() }
            if let work = current.withLock({ $0 }) {
                crashGuard.enter(work.component, work.subject)
            }
            unsafe unowned.runSynchronously(on: asUnownedTaskExecutor())
            if current.withLock({ $0 != nil }) { crashGuard.leave() }
        }
    }

    /// Must be called on this executor, and not nested.
    func attribute<Value>(
        to component: String, _ subject: String, _ body: () async -> Value
    ) async -> Value {
        current.withLock { $0 = (component, subject) }
        crashGuard.enter(component, subject)
        defer {
            current.withLock { $0 = nil }
            crashGuard.leave()
        }
        return await body()
    }
}
