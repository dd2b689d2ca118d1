import Basics

/// `resource.Quantity`: an exact amount in units of 10^-9, and the notation it came in.
public struct Quantity: Sendable, Hashable {
    public enum Notation: Sendable, Hashable {
        case decimalSI
        case binarySI
        case decimalExponent
    }

    /// Billionths. Upstream rounds up below that, too.
    public var nanos: Int128 {
        get { Int128(truncatingIfNeeded: bits.value) }
        set { bits = Split128(UInt128(truncatingIfNeeded: newValue)) }
    }
    private var bits: Split128
    public var notation: Notation

    public init(nanos: Int128, notation: Notation = .decimalSI) {
        bits = Split128(UInt128(truncatingIfNeeded: nanos))
        self.notation = notation
    }

    /// A whole number of units.
    public init(_ value: Int64, notation: Notation = .decimalSI) {
        self.init(nanos: Int128(value) * 1_000_000_000, notation: notation)
    }

    public init(milli: Int64, notation: Notation = .decimalSI) {
        self.init(nanos: Int128(milli) * 1_000_000, notation: notation)
    }

    public static let zero = Quantity(0)

    /// Whole units, rounded up, as upstream's `Value()`; saturates.
    public var value: Int64 { Self.clamp(Self.divideUp(nanos, 1_000_000_000)) }

    /// Thousandths, rounded up, as upstream's `MilliValue()`; saturates.
    public var milliValue: Int64 { Self.clamp(Self.divideUp(nanos, 1_000_000)) }

    public var isZero: Bool { nanos == 0 }

    private static func clamp(_ value: Int128) -> Int64 { Int64(clamping: value) }

    /// Away from zero.
    static func divideUp(_ value: Int128, _ divisor: Int128) -> Int128 {
        let (quotient, remainder) = value.quotientAndRemainder(dividingBy: divisor)
        if remainder == 0 { return quotient }
        return value > 0 ? quotient + 1 : quotient - 1
    }

    public static func == (left: Quantity, right: Quantity) -> Bool { left.nanos == right.nanos }
    public func hash(into hasher: inout Hasher) { hasher.combine(nanos) }
}

extension Quantity: Comparable {
    public static func < (left: Quantity, right: Quantity) -> Bool { left.nanos < right.nanos }

    /// The sum in the notation of the left side, unless that is zero.
    public static func + (left: Quantity, right: Quantity) -> Quantity {
        Quantity(
            nanos: left.nanos.saturatingAdd(right.nanos),
            notation: left.isZero ? right.notation : left.notation)
    }

    public static func - (left: Quantity, right: Quantity) -> Quantity {
        Quantity(
            nanos: left.nanos.saturatingSubtract(right.nanos),
            notation: left.isZero ? right.notation : left.notation)
    }

    public static func += (left: inout Quantity, right: Quantity) { left = left + right }
    public static func -= (left: inout Quantity, right: Quantity) { left = left - right }

    /// Saturates, like sums and differences.
    public static func * (left: Quantity, factor: Int64) -> Quantity {
        Quantity(nanos: left.nanos.saturatingMultiply(Int128(factor)), notation: left.notation)
    }
}
