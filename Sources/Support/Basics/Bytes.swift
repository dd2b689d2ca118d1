import Glibc

/// Keys, values and messages below the API are bytes; text exists only at the edges.
public typealias Bytes = [UInt8]

extension Array where Element == UInt8 {
    /// Whether the bytes begin with `prefix`.
    public func hasPrefix(_ prefix: Bytes) -> Bool {
        guard count >= prefix.count else { return false }
        return unsafe prefix.isEmpty || memcmp(self, prefix, prefix.count) == 0
    }

    /// Bytes as text for people: UTF-8 where it is valid and printable, else hexadecimal.
    public var readable: String {
        if let text = String(validating: self, as: UTF8.self), text.utf8.allSatisfy({ $0 >= 0x20 })
        {
            return text
        }
        return "0x" + hex
    }

    /// Lower-case hexadecimal, two digits a byte.
    public var hex: String {
        let digits = Array("0123456789abcdef".utf8)
        var out = Bytes()
        out.reserveCapacity(count * 2)
        for byte in self {
            out.append(digits[Int(byte >> 4)])
            out.append(digits[Int(byte & 15)])
        }
        return String(decoding: out, as: UTF8.self)
    }
}

/// Orders two keys as `memcmp` does: by unsigned byte, a prefix before its extension.
public func isOrderedBefore(_ left: Bytes, _ right: Bytes) -> Bool {
    left.lexicographicallyPrecedes(right)
}
