public import Basics

/// A domain name. Names compare with their case; use `lowercased` for lookups.
public struct DNSName: Sendable, Hashable, CustomStringConvertible {
    /// Length-prefixed labels and a final zero, uncompressed.
    public let wire: Bytes

    init(wire: Bytes) { self.wire = wire }

    /// Nil if a label is empty or over 63 bytes, or the name is over 255.
    public init?(_ text: String) {
        var labels: [Bytes.SubSequence] = Bytes(text.utf8).split(
            separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        if labels.count > 1, labels.last?.isEmpty == true { labels.removeLast() }
        var wire: Bytes = []
        for label in labels {
            guard (1...63).contains(label.count) else { return nil }
            wire.append(UInt8(label.count))
            wire += label
        }
        guard wire.count < 255 else { return nil }
        self.wire = wire + [0]
    }

    /// The name under `in-addr.arpa` or `ip6.arpa`.
    public init?(reverseOf address: IPAddress) {
        let labels: [String] =
            address.isIPv6 ? address.bytes.hex.map { String($0) } : address.bytes.map { String($0) }
        let zone: String = address.isIPv6 ? ".ip6.arpa" : ".in-addr.arpa"
        self.init(labels.reversed().joined(separator: ".") + zone)
    }

    /// Length bytes are below 64, so they are never taken for capital letters.
    var lowercased: DNSName { DNSName(wire: wire.map { $0 >= 65 && $0 <= 90 ? $0 | 32 : $0 }) }

    var parent: DNSName? {
        guard let length = wire.first, length > 0 else { return nil }
        return DNSName(wire: Bytes(wire.dropFirst(Int(length) + 1)))
    }

    var labels: [String] {
        var result: [String] = []
        var rest: Bytes.SubSequence = wire[...]
        while let length = rest.popFirst(), length > 0 {
            result.append(String(decoding: rest.prefix(Int(length)), as: UTF8.self))
            rest = rest.dropFirst(Int(length))
        }
        return result
    }

    public var description: String { labels.joined(separator: ".") + "." }

    public func hash(into hasher: inout Hasher) { hasher.combine(contentsOf: wire) }
}

extension Hasher {
    /// An array's own hash feeds its bytes one at a time.
    mutating func combine(contentsOf bytes: Bytes) {
        unsafe bytes.withUnsafeBytes { unsafe combine(bytes: $0) }
    }
}
