/// How long things took, counted in buckets; any thread, without a lock.
///
/// An observation is two additions. Buckets are summed up only when somebody looks.
public final class Histogram: Sendable {
    /// Upper ends of the buckets in seconds, rising; one more bucket holds what is longer.
    public let bounds: [Double]
    private let nanosecondBounds: [UInt64]
    private let buckets: [Counter]
    private let nanoseconds = Counter()

    public init(_ bounds: [Double]) {
        self.bounds = bounds
        nanosecondBounds = bounds.map { UInt64(($0 * 1e9).rounded()) }
        buckets = (0...bounds.count).map { _ in Counter() }
    }

    /// `count` bounds, each twice the one before.
    public static func doubling(from first: Double, count: Int) -> [Double] {
        var bounds = [first]
        while bounds.count < count { bounds.append(bounds[bounds.count - 1] * 2) }
        return bounds
    }

    /// From 10 us to 8 s, each about a fifth more than the one before: fine enough to compare
    /// quantiles that differ by less than a factor of two.
    public static let fine: [Double] = [1, 10, 100, 1000, 10_000, 100_000].flatMap { power in
        [10, 12, 15, 18, 22, 27, 33, 39, 47, 56, 68, 82].map { Double($0 * power) / 1e6 }
    }

    public func observe(nanoseconds time: UInt64) {
        var bucket = 0
        while bucket < nanosecondBounds.count, time > nanosecondBounds[bucket] { bucket += 1 }
        buckets[bucket].add()
        nanoseconds.add(Int(truncatingIfNeeded: time))
    }

    public func observe(from start: MonotonicTime, to end: MonotonicTime) {
        observe(nanoseconds: end > start ? end.nanoseconds - start.nanoseconds : 0)
    }

    /// Observations up to each bound, and at last all of them.
    public var cumulative: [UInt64] {
        var sum: UInt64 = 0
        return buckets.map { bucket in
            sum += bucket.value
            return sum
        }
    }

    public var seconds: Double { Double(nanoseconds.value) / 1e9 }
}
