/// Single-pass tests that accept valid names. `NameRules` explains the others.
package enum NameSyntax {
    private static func isLowerAlphanumeric(_ byte: UInt8) -> Bool {
        byte &- 0x61 < 26 || byte &- 0x30 < 10
    }

    private static func isAlphanumeric(_ byte: UInt8) -> Bool {
        isLowerAlphanumeric(byte) || byte &- 0x41 < 26
    }

    package static func isDNSLabel(_ text: String) -> Bool {
        let bytes: Span<UInt8> = text.utf8.span
        return bytes.count <= 63 && isDomain(bytes, end: bytes.count, allowsDots: false)
    }

    package static func isDNSSubdomain(_ text: String) -> Bool {
        let bytes: Span<UInt8> = text.utf8.span
        return isDomain(bytes, end: bytes.count, allowsDots: true)
    }

    package static func isLabelValue(_ text: String) -> Bool {
        let bytes: Span<UInt8> = text.utf8.span
        return bytes.isEmpty || isName(bytes, start: 0)
    }

    package static func isQualifiedName(_ text: String) -> Bool {
        let bytes: Span<UInt8> = text.utf8.span
        for index in bytes.indices where bytes[index] == UInt8(ascii: "/") {
            return isDomain(bytes, end: index, allowsDots: true) && isName(bytes, start: index + 1)
        }
        return isName(bytes, start: 0)
    }

    private static func isDomain(_ bytes: Span<UInt8>, end: Int, allowsDots: Bool) -> Bool {
        guard end <= 253 else { return false }
        var previous = UInt8(ascii: ".")
        for index in 0..<end {
            let byte: UInt8 = bytes[index]
            if byte == UInt8(ascii: ".") {
                guard allowsDots, isLowerAlphanumeric(previous) else { return false }
            } else if !isLowerAlphanumeric(byte) {
                guard byte == UInt8(ascii: "-"), previous != UInt8(ascii: ".") else { return false }
            }
            previous = byte
        }
        return isLowerAlphanumeric(previous)
    }

    private static func isName(_ bytes: Span<UInt8>, start: Int) -> Bool {
        guard (1...63).contains(bytes.count - start), isAlphanumeric(bytes[start]),
            isAlphanumeric(bytes[bytes.count - 1])
        else { return false }
        for index in start..<bytes.count where !isAlphanumeric(bytes[index]) {
            switch bytes[index] {
            case UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: "."): continue
            default: return false
            }
        }
        return true
    }
}

extension String {
    /// Much cheaper than a search for a `Character`.
    package func hasByte(_ ascii: Unicode.Scalar) -> Bool {
        let bytes: Span<UInt8> = utf8.span
        for index in bytes.indices where UInt32(bytes[index]) == ascii.value { return true }
        return false
    }
}
