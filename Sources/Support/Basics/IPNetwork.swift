/// A range of addresses in CIDR notation. Host bits of the given address are cleared.
public struct IPNetwork: Sendable, Hashable, CustomStringConvertible {
    public let base: IPAddress
    public let prefixLength: Int
    /// The offset of the last address from `base`.
    public var hostMask: UInt128 { ~(UInt128.max << (base.bitWidth - prefixLength)) }

    public init?(_ address: IPAddress, prefixLength: Int) {
        guard prefixLength >= 0, prefixLength <= address.bitWidth else { return nil }
        self.prefixLength = prefixLength
        let mask: UInt128 = UInt128.max << (address.bitWidth - prefixLength)
        base = IPAddress(value: address.value & mask, isIPv6: address.isIPv6)
    }

    public init?(_ text: String) {
        let parts: [Substring] = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let address = IPAddress(String(parts[0])),
            let length = UInt8(parts[1]), String(length) == parts[1]
        else { return nil }
        self.init(address, prefixLength: Int(length))
    }

    public func contains(_ address: IPAddress) -> Bool {
        address.isIPv6 == base.isIPv6 && address.value & ~hostMask == base.value
    }

    public func overlaps(_ other: IPNetwork) -> Bool {
        contains(other.base) || other.contains(base)
    }

    /// The address at an offset from `base`; nil outside the range.
    public func address(at offset: UInt128) -> IPAddress? {
        offset <= hostMask ? IPAddress(value: base.value | offset, isIPv6: base.isIPv6) : nil
    }

    public var description: String { "\(base)/\(prefixLength)" }
}
