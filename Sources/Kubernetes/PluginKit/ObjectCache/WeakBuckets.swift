/// Finds values to share without keeping them alive, so its size follows what is in use anyway.
package struct WeakBuckets<Value: AnyObject & Sendable>: Sendable {
    private struct Slot: Sendable {
        weak var value: Value?
    }

    private static var slotsMax: Int { 8 }

    private var buckets: [Int: [Slot]] = [:]
    /// Empty buckets are removed when there are this many buckets.
    private var pruningCount: Int = 64

    package init() {}

    /// Of the last few values that were added with this hash, those that still exist, newest first.
    package subscript(hash: Int) -> [Value] {
        buckets[hash]?.compactMap { $0.value } ?? []
    }

    /// A full bucket forgets its oldest value.
    package mutating func add(_ value: Value, hash: Int) {
        let live: [Slot] = buckets[hash]?.filter { $0.value != nil } ?? []
        buckets[hash] = [Slot(value: value)] + live.prefix(Self.slotsMax - 1)
        guard buckets.count >= pruningCount else { return }
        buckets = buckets.filter { $0.value.contains { $0.value != nil } }
        pruningCount = 64 + 2 * buckets.count
    }
}
