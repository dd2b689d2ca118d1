import Basics

/// An amount, a share of the capacity, or the smaller of the two.
public struct Threshold: Sendable, Hashable {
    /// The default eviction thresholds of a disk. They are capped, so that a large, mostly used
    /// disk is not under pressure.
    public static let diskBytes: Threshold = Threshold(amount: 1 << 30, percent: 5)
    public static let diskFiles: Threshold = Threshold(amount: 10_000, percent: 5)

    public var amount: Int64?
    public var percent: Double?

    public init(amount: Int64? = nil, percent: Double? = nil) {
        self.amount = amount
        self.percent = percent
    }

    /// The threshold as an amount of a resource with this capacity.
    public func value(capacity: Int64) -> Int64 {
        let share: Int64? = percent.map { Int64(saturating: Double(capacity) * $0 / 100) }
        return min(amount ?? .max, share ?? .max)
    }
}
