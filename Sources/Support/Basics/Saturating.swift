/// Arithmetic that stops at the type's limits instead of trapping. Use it for users' values.
extension FixedWidthInteger {
    @inlinable public func saturatingAdd(_ other: Self) -> Self {
        let (sum, overflow): (Self, Bool) = addingReportingOverflow(other)
        return overflow ? (other < 0 ? .min : .max) : sum
    }

    @inlinable public func saturatingSubtract(_ other: Self) -> Self {
        let (difference, overflow): (Self, Bool) = subtractingReportingOverflow(other)
        return overflow ? (other < 0 ? .max : .min) : difference
    }

    @inlinable public func saturatingMultiply(_ other: Self) -> Self {
        let (product, overflow): (Self, Bool) = multipliedReportingOverflow(by: other)
        return overflow ? ((self < 0) == (other < 0) ? .max : .min) : product
    }

    /// Rounds toward zero. NaN becomes zero.
    public init(saturating value: Double) {
        self =
            Self(exactly: value.rounded(.towardZero)) ?? (value > 0 ? .max : value < 0 ? .min : 0)
    }
}
