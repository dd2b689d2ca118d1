/// Stores a 128-bit integer as two words.
///
/// Swift 6.3 on x86-64 corrupts the stack when an async function gets a 128-bit integer among its
/// stack arguments: caller and callee disagree about the padding. The optimizer can turn any stored
/// property into such an argument, so types that async code handles store this instead.
public struct Split128: Sendable, Hashable {
    private let high: UInt64
    private let low: UInt64

    public init(_ value: UInt128) {
        high = UInt64(truncatingIfNeeded: value >> 64)
        low = UInt64(truncatingIfNeeded: value)
    }

    public var value: UInt128 { UInt128(high) << 64 | UInt128(low) }
}
