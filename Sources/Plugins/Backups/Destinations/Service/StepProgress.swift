/// The progress counter of one step of a backup worker, made from what the kernel has counted for
/// its thread and its programs. Pure.
///
/// A program's timers use some CPU time and a few bytes even while it hangs, so those do not count.
package struct StepProgress: Sendable {
    package struct Program: Sendable, Equatable {
        /// What it has read and written, on files, pipes and sockets.
        let bytes: UInt64
        let runningNanoseconds: UInt64
        /// Whether a thread runs or waits for a CPU.
        let isRunnable: Bool
        /// What its peers have not yet acknowledged. Over a slow link, only this moves for minutes.
        let unsentBytes: UInt64

        package init(
            bytes: UInt64, runningNanoseconds: UInt64, isRunnable: Bool, unsentBytes: UInt64
        ) {
            (self.bytes, self.runningNanoseconds) = (bytes, runningNanoseconds)
            (self.isRunnable, self.unsentBytes) = (isRunnable, unsentBytes)
        }

        fileprivate func hasWorked(since old: Program) -> Bool {
            bytes &- old.bytes > 128 || unsentBytes != old.unsentBytes
                || runningNanoseconds &- old.runningNanoseconds > 40_000_000
                || isRunnable && old.isRunnable
        }
    }

    package private(set) var counter: UInt64 = 0
    private var workerNanoseconds: UInt64 = 0
    private var programs: [Int32: Program] = [:]

    package init() {}

    /// Takes one reading. Call it about every two seconds.
    ///
    /// - Parameter workerNanoseconds: the CPU time of the worker's thread, which has no timers.
    package mutating func observe(workerNanoseconds: UInt64, programs new: [Int32: Program]) {
        let hasWorked: Bool =
            workerNanoseconds != self.workerNanoseconds
            || new.contains { pid, program in programs[pid].map(program.hasWorked) ?? true }
        if hasWorked { counter += 1 }
        (self.workerNanoseconds, programs) = (workerNanoseconds, new)
    }
}
