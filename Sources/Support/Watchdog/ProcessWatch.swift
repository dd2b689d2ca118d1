/// Applies `ProgressWatch` to each part of a child process, and decides when to replace the child.
/// One value watches a child and all its successors. It does no IO and reads no clock.
package struct ProcessWatch: Sendable {
    package static let stalledMilliseconds: UInt64 = 12_000
    package static let intervalMilliseconds: UInt64 = 2_000
    /// How long a child may go without progress, by the number of recent replacements. Work that
    /// merely takes long therefore gets done in the end.
    private static let patienceMilliseconds: [UInt64] = [30_000, 45_000, 90_000, 180_000, 360_000]
    /// Replacements are forgotten after this much time without a stall.
    private static let memoryMilliseconds: UInt64 = 600_000

    private var parts: [String: ProgressWatch] = [:]
    /// The time without progress since the child last had an excuse.
    private var unexcusedMilliseconds: UInt64 = 0
    private var replacements: Int = 0
    private var calmMilliseconds: UInt64 = 0

    package init() {}

    /// The verdict on the part that has waited longest.
    package var verdict: ProgressWatch.Verdict { worst?.verdict ?? .working }

    package var stalledParts: [String] { parts.filter(\.value.isStalled).keys.sorted() }

    package var needsReplacement: Bool {
        unexcusedMilliseconds >= Self.patienceMilliseconds[replacements]
    }

    private var worst: ProgressWatch? {
        parts.values.max { $0.waitedMilliseconds < $1.waitedMilliseconds }
    }

    /// Takes one reading.
    ///
    /// - Parameters:
    ///   - counters: those of the parts that have work, by name.
    ///   - milliseconds: as for `ProgressWatch.observe`.
    ///   - isExcused: a new process would not help now, for example because the disk hangs. The
    ///     stall is still reported, and the time until a replacement starts anew.
    package mutating func observe(
        _ counters: [String: UInt64], milliseconds: UInt64, isExcused: Bool = false
    ) {
        let fresh = ProgressWatch(
            stalledMilliseconds: Self.stalledMilliseconds,
            intervalMilliseconds: Self.intervalMilliseconds)
        parts = parts.filter { counters[$0.key] != nil }
        for (name, counter) in counters {
            parts[name, default: fresh].observe(counter, milliseconds: milliseconds)
        }
        let passed: UInt64 = min(milliseconds, Self.intervalMilliseconds)
        unexcusedMilliseconds =
            isExcused ? 0 : min(unexcusedMilliseconds + passed, worst?.waitedMilliseconds ?? 0)
        calmMilliseconds = verdict == .stalled ? 0 : calmMilliseconds + passed
        if calmMilliseconds >= Self.memoryMilliseconds { replacements = 0 }
    }

    /// Begins to watch the child's successor.
    package mutating func restart(afterStall: Bool) {
        (parts, unexcusedMilliseconds) = ([:], 0)
        if afterStall { replacements = min(replacements + 1, Self.patienceMilliseconds.count - 1) }
    }
}
