import Glibc

/// An IPv4 or IPv6 address. Its description is canonical and safe to put in a rule or a header.
public struct IPAddress: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// The address as a number; IPv4 uses the low 32 bits.
    public var value: UInt128 { bits.value }
    private let bits: Split128
    public let isIPv6: Bool

    public init(v4 value: UInt32) { self.init(value: UInt128(value), isIPv6: false) }

    init(value: UInt128, isIPv6: Bool) {
        bits = Split128(value)
        self.isIPv6 = isIPv6
    }

    /// Reads 4 or 16 bytes in network order.
    public init?(bytes: Bytes) {
        guard bytes.count == 4 || bytes.count == 16 else { return nil }
        var value: UInt128 = 0
        for byte in bytes { value = value << 8 | UInt128(byte) }
        self.init(value: value, isIPv6: bytes.count == 16)
    }

    public init?(_ text: String) {
        let isIPv6: Bool = text.utf8.contains(UInt8(ascii: ":"))
        var bytes = Bytes(repeating: 0, count: isIPv6 ? 16 : 4)
        guard !text.utf8.contains(0),
            unsafe inet_pton(isIPv6 ? AF_INET6 : AF_INET, text, &bytes) == 1
        else { return nil }
        self.init(bytes: bytes)
    }

    public var bitWidth: Int { isIPv6 ? 128 : 32 }
    public var v4: UInt32? { isIPv6 ? nil : UInt32(truncatingIfNeeded: value) }
    public var isLoopback: Bool { isIPv6 ? value == 1 : value >> 24 == 127 }

    public var bytes: Bytes {
        stride(from: bitWidth - 8, through: 0, by: -8).map {
            UInt8(truncatingIfNeeded: value >> $0)
        }
    }

    public var description: String {
        var text: [CChar] = [CChar](repeating: 0, count: 46)
        _ = unsafe inet_ntop(isIPv6 ? AF_INET6 : AF_INET, bytes, &text, 46)
        return String(
            decoding: text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }

    public static func < (left: IPAddress, right: IPAddress) -> Bool {
        left.isIPv6 == right.isIPv6 ? left.value < right.value : right.isIPv6
    }
}
