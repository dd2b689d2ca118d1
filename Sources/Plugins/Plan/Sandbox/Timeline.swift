package import Basics
import HeapModule
import ObjectCache

/// Simulated time: runs scheduled work in order on the caller's task. Nothing in a sandbox runs
/// concurrently, which is why its classes claim to be `Sendable` without locks.
package final class Timeline: @unchecked Sendable {
    package typealias Work = () async -> Void

    private struct Entry: Comparable {
        let time: MonotonicTime
        let number: UInt64
        let work: Work

        static func == (left: Entry, right: Entry) -> Bool { left.number == right.number }
        static func < (left: Entry, right: Entry) -> Bool {
            left.time == right.time ? left.number < right.number : left.time < right.time
        }
    }

    package private(set) var now: MonotonicTime = MonotonicTime(nanoseconds: 0)
    package var random: SeededRandom
    /// Makes `run` return after the work that is under way.
    package var isHalted: Bool = false
    /// What a right wall clock showed at time zero.
    let origin: WallTime
    /// Shared by all parts of the sandbox.
    let use: ExclusiveUse = ExclusiveUse()
    private var entries: Heap<Entry> = []
    private var count: UInt64 = 0

    package init(seed: UInt64, origin: WallTime) {
        random = SeededRandom(seed: seed)
        self.origin = origin
    }

    package var milliseconds: UInt64 { now.nanoseconds / 1_000_000 }
    /// When the next work is due.
    package var next: MonotonicTime? { entries.min?.time }

    package func at(_ time: MonotonicTime, _ work: @escaping Work) {
        use.begin()
        defer { use.end() }
        count += 1
        entries.insert(Entry(time: max(time, now), number: count, work: work))
    }

    package func after(_ milliseconds: UInt64, _ work: @escaping Work) {
        at(now.advanced(milliseconds: milliseconds), work)
    }

    /// A delay of 1 to `limit` milliseconds.
    package func jitter(_ limit: Int) -> UInt64 { UInt64(1 + random.below(limit)) }

    /// Runs all work that is due by `end`, and moves the time there.
    package func run(until end: MonotonicTime) async {
        while !isHalted, let first: Entry = entries.min, first.time <= end {
            entries.removeMin()
            now = first.time
            await first.work()
        }
        if !isHalted { now = max(now, end) }
    }

    /// Drops the scheduled work, and with it what the work refers to.
    package func clear() { entries = [] }
}

/// The wall clock of one simulated host.
package final class HostClock: @unchecked Sendable {
    /// How far it is ahead.
    package var errorSeconds: Int64 = 0
    let timeline: Timeline

    package init(_ timeline: Timeline) { self.timeline = timeline }

    package var wall: WallTime {
        timeline.use.begin()
        defer { timeline.use.end() }
        let elapsed = Int64(timeline.now.nanoseconds / 1_000)
        return WallTime(microseconds: timeline.origin.microseconds + elapsed)
            .adding(seconds: errorSeconds)
    }

    var inputs: SimulatedInputs {
        SimulatedInputs(
            wall: { self.wall }, monotonic: { self.timeline.now },
            random: { self.timeline.random.next() })
    }
}
