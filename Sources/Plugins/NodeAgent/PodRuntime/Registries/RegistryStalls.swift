package import Basics

/// How often the pulls from each registry have stalled of late. Pure.
///
/// containerd does not tell which mirror it waits for, so each stall moves the first to the end.
package struct RegistryStalls: Sendable {
    /// After this long without a stall, the user's order holds again.
    private static let memoryMilliseconds: UInt64 = 3_600_000

    private var entries: [String: (count: Int, last: MonotonicTime)] = [:]

    package init() {}

    /// A pull that began before the last stall has used an earlier order, and is not counted.
    package mutating func note(_ registry: String, begun: MonotonicTime, now: MonotonicTime) {
        let count = counts(now: now)[registry] ?? 0
        if let last = entries[registry]?.last, begun < last { return }
        entries[registry] = (count + 1, now)
    }

    /// By registry. It forgets those that have not stalled for an hour.
    package mutating func counts(now: MonotonicTime) -> [String: Int] {
        entries = entries.filter {
            now.milliseconds(since: $0.value.last) < Self.memoryMilliseconds
        }
        return entries.mapValues(\.count)
    }
}
