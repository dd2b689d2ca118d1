package import Basics
import Glibc

/// A thread that keeps time for many tasks, so that they share its wake-ups.
///
/// Periodic work falls due at multiples of its period. Short work can run on the thread itself,
/// and then wakes no other. See docs/internals/decisions/0026-shared-wake-ups.md.
@safe package final class Pulse: TaskExecutor, @unchecked Sendable {
    // Sendable because `mutex` guards `alarms` and `sleepEnd`.

    /// For timers that must not be late. Nothing that runs here may touch a file.
    package static let deadlines: Pulse = Pulse("deadlines")
    /// For short periodic work, which may look at small files of the data directory.
    package static let polls: Pulse = Pulse("polls")

    /// Work that waits for its time.
    package final class Alarm: Sendable {
        package let time: MonotonicTime
        fileprivate let work: @Sendable () -> Void

        fileprivate init(_ time: MonotonicTime, _ work: @escaping @Sendable () -> Void) {
            self.time = time
            self.work = work
        }
    }

    private let mutex: UnsafeMutablePointer<pthread_mutex_t>
    private let condition: UnsafeMutablePointer<pthread_cond_t>
    /// In the order in which they run.
    private var alarms: [Alarm] = []
    /// Nil while the thread is awake, or has been woken.
    private var sleepEnd: MonotonicTime?

    private init(_ name: String) {
        unsafe mutex = .allocate(capacity: 1)
        unsafe mutex.initialize(to: pthread_mutex_t())
        unsafe condition = .allocate(capacity: 1)
        unsafe condition.initialize(to: pthread_cond_t())
        var attributes = pthread_condattr_t()
        unsafe pthread_mutex_init(mutex, nil)
        unsafe pthread_condattr_init(&attributes)
        unsafe pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
        unsafe pthread_cond_init(condition, &attributes)
        unsafe pthread_condattr_destroy(&attributes)
        startThread(name) {
            while true { for alarm in self.takeDue() { alarm.work() } }
        }
    }

    /// The first multiple of the period that is later than `time`.
    package static func beat(ofMilliseconds period: UInt64, after time: MonotonicTime = .now())
        -> MonotonicTime
    {
        let length: UInt64 = max(1, period).saturatingMultiply(1_000_000)
        return MonotonicTime(
            nanoseconds: (time.nanoseconds - time.nanoseconds % length).saturatingAdd(length))
    }

    /// Calls `work` on the thread, not before `time`. Equal times keep the order of their calls.
    @discardableResult
    package func schedule(at time: MonotonicTime, _ work: @escaping @Sendable () -> Void) -> Alarm {
        let alarm = Alarm(time, work)
        unsafe pthread_mutex_lock(mutex)
        alarms.insert(alarm, at: countDue(by: time))
        let isSooner: Bool = sleepEnd.map { time < $0 } ?? false
        if isSooner { sleepEnd = nil }
        unsafe pthread_mutex_unlock(mutex)
        if isSooner { unsafe pthread_cond_signal(condition) }
        return alarm
    }

    /// Returns true if this call has kept the work from running. The pulse keeps nothing of it.
    @discardableResult
    package func cancel(_ alarm: Alarm) -> Bool {
        unsafe pthread_mutex_lock(mutex)
        defer { unsafe pthread_mutex_unlock(mutex) }
        guard let index = alarms[..<countDue(by: alarm.time)].lastIndex(where: { $0 === alarm })
        else { return false }
        alarms.remove(at: index)
        return true
    }

    /// Returns true at `time`, or false as soon as the task is cancelled.
    @discardableResult
    package func sleep(until time: MonotonicTime) async -> Bool {
        let pending: Locked<Alarm?> = Locked(nil)
        let interrupt: @Sendable () -> Void = {
            if let alarm = pending.withLock({ $0 }), self.cancel(alarm) { alarm.work() }
        }
        await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                let alarm: Alarm = schedule(at: time) { continuation.resume() }
                pending.withLock { $0 = alarm }
                if Task.isCancelled { interrupt() }
            }
        } onCancel: {
            interrupt()
        }
        return !Task.isCancelled
    }

    /// Throws if the task is cancelled, and then frees its memory at once, unlike `Task.sleep`.
    package func sleep(milliseconds: UInt64) async throws(CancellationError) {
        guard await sleep(until: .now().advanced(milliseconds: milliseconds)) else {
            throw CancellationError()
        }
    }

    /// Sleeps until the period's next multiple, which may be very soon. False if it is cancelled.
    @discardableResult
    package func nextBeat(ofMilliseconds period: UInt64) async -> Bool {
        await sleep(until: Self.beat(ofMilliseconds: period))
    }

    /// Calls `isDone` on the thread at each multiple of the period. Returns true once that does, or
    /// false when the task is cancelled.
    @discardableResult
    package func poll(everyMilliseconds period: UInt64, until isDone: () async -> Bool) async
        -> Bool
    {
        await withTaskExecutorPreference(self) {
            while await nextBeat(ofMilliseconds: period) {
                if await isDone() { return true }
            }
            return false
        }
    }

    /// Calls `step` on the thread at each multiple of the period, until the task is cancelled.
    package func run(everyMilliseconds period: UInt64, _ step: () async -> Void) async {
        await poll(everyMilliseconds: period) {
            await step()
            return false
        }
    }

    package func enqueue(_ job: consuming ExecutorJob) {
        let unowned = UnownedJob(job)
        schedule(at: .now()) { unsafe unowned.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }

    /// For assertions only. It cannot tell which thread holds the mutex.
    private var isLocked: Bool { unsafe pthread_mutex_trylock(mutex) == EBUSY }

    private func countDue(by time: MonotonicTime) -> Int {
        assertOwner(isLocked)
        var (low, high): (Int, Int) = (0, alarms.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if alarms[middle].time <= time { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// Blocks until there are some.
    private func takeDue() -> [Alarm] {
        unsafe pthread_mutex_lock(mutex)
        defer { unsafe pthread_mutex_unlock(mutex) }
        while true {
            let due = Array(alarms.prefix(countDue(by: .now())))
            alarms.removeFirst(due.count)
            if !due.isEmpty { return due }
            let end: MonotonicTime = alarms.first?.time ?? MonotonicTime(nanoseconds: .max)
            var time = timespec(
                tv_sec: Int(end.nanoseconds / 1_000_000_000),
                tv_nsec: Int(end.nanoseconds % 1_000_000_000))
            sleepEnd = end
            unsafe pthread_cond_timedwait(condition, mutex, &time)
            sleepEnd = nil
        }
    }
}
