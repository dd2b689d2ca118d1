package import Basics
import Watchdog

/// The shell around `ProcessWatch`: it keeps a child's counters, and asks the kernel why they stand
/// still. A child that works costs no look into `/proc`.
package struct ChildWatchdog: Sendable {
    package enum Action: Sendable {
        /// The child has just stalled. The lines say where, and belong in a log.
        case record([String])
        case replace
    }

    package static let intervalMilliseconds: UInt64 = ProcessWatch.intervalMilliseconds
    /// The name of the counter of reports, which stands for the whole process.
    private static let whole: String = ""

    private let name: String
    private let sparesStopped: Bool
    private var watch: ProcessWatch = ProcessWatch()
    /// A child is watched from its first report on.
    private var counters: [String: UInt64] = [:]
    private var lastLook: MonotonicTime?
    /// The child's threads and those of its helper programs, while it is slow or stalled.
    private var threads: [KernelThread] = []
    private var cause: String = ""
    package private(set) var isReplacing: Bool = false

    /// - Parameter sparesStopped: whether a child that somebody has stopped by a signal is kept.
    package init(_ name: String, sparesStopped: Bool = false) {
        (self.name, self.sparesStopped) = (name, sparesStopped)
    }

    /// The verdict as a sentence that does not change with time; nil unless the child is stalled.
    package var stall: String? {
        let parts: [String] = watch.stalledParts
        guard let first: String = parts.first else { return nil }
        let place: String = first == Self.whole ? "" : " in " + parts.joined(separator: ", ")
        return "\(name) is stalled: it makes no progress\(place)\(cause)"
    }

    package mutating func hear(_ report: ProgressReport) {
        let count: UInt64 = counters[Self.whole] ?? 0
        counters = report.counters
        counters[Self.whole] = count + 1
    }

    /// Call it at least once in each interval. It asks for each action once.
    ///
    /// - Parameter isStarting: a successor would only begin the same wait again, so a stall is
    ///   reported, but the child is kept.
    package mutating func look(at pid: Int32, now: MonotonicTime, isStarting: Bool = false)
        -> Action?
    {
        let elapsed: UInt64 = lastLook.map { now.milliseconds(since: $0) } ?? .max
        guard elapsed >= Self.intervalMilliseconds / 4, !isReplacing else { return nil }
        lastLook = now
        let (before, verdict): ([Int32: ThreadTimes], ProgressWatch.Verdict) = (
            times, watch.verdict
        )
        let own: [KernelThread] = verdict == .working ? [] : KernelThread.all(of: pid)
        // A process that is held as a whole is not waiting for its helpers.
        let helpers: [Int32] = own.allSatisfy(\.isHeld) ? [] : own.flatMap(\.children)
        threads = own + helpers.flatMap(KernelThread.all)
        let waitsForDisk: Bool = own.contains(where: \.waitsForDisk)
        let isStopped: Bool = own.contains(where: \.isStoppedBySignal)
        watch.observe(
            counters,
            milliseconds: ThreadTimes.countedMilliseconds(of: elapsed, from: before, to: times),
            isExcused: waitsForDisk || isStarting || isStopped && sparesStopped)
        if verdict != .stalled, watch.verdict == .stalled {
            cause = isStarting ? " in its start" : ""
            cause +=
                waitsForDisk
                ? ", and waits for a disk" : isStopped ? ", and is stopped by a signal" : ""
            return stall.map { .record([$0] + threads.prefix(200).map(\.whereabouts)) }
        }
        isReplacing = watch.needsReplacement
        return isReplacing ? .replace : nil
    }

    /// The child has ended. Its successor gets more time if this one was replaced.
    package mutating func childEnded() {
        watch.restart(afterStall: isReplacing)
        (counters, threads, isReplacing) = ([:], [], false)
    }

    private var times: [Int32: ThreadTimes] {
        Dictionary(threads.map { ($0.id, $0.times) }) { first, _ in first }
    }
}
