/// The scheduler's account of one thread, which tells a starved process from a stuck one.
package struct ThreadTimes: Sendable, Equatable {
    package let isRunnable: Bool
    package let runningMilliseconds: UInt64
    /// The kernel adds a wait for a CPU only when that wait ends.
    package let queuedMilliseconds: UInt64

    package init(isRunnable: Bool, runningMilliseconds: UInt64, queuedMilliseconds: UInt64) {
        self.isRunnable = isRunnable
        self.runningMilliseconds = runningMilliseconds
        self.queuedMilliseconds = queuedMilliseconds
    }

    /// How much of the time between two samples counts towards a stall, judged by the busiest
    /// thread. Waiting for a CPU does not count. Computing counts a quarter, so that long work gets
    /// more time, and an endless loop is still found.
    package static func countedMilliseconds(
        of elapsed: UInt64, from before: [Int32: ThreadTimes], to after: [Int32: ThreadTimes]
    ) -> UInt64 {
        let excused: [UInt64] = after.map { id, new in
            guard let old: ThreadTimes = before[id] else { return new.isRunnable ? elapsed : 0 }
            if new.isRunnable, new == old { return elapsed }
            let queued: UInt64 = min(elapsed, new.queuedMilliseconds &- old.queuedMilliseconds)
            let running: UInt64 = new.runningMilliseconds &- old.runningMilliseconds
            return queued + min(elapsed - queued, running) / 4 * 3
        }
        return elapsed - (excused.max() ?? 0)
    }
}
