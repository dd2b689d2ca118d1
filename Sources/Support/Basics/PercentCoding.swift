/// `%XX` escapes, as in URLs.
public enum PercentCoding {
    /// Letters, digits and `-._~`, which mean nothing in any part of a URL.
    public static func isUnreserved(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x30...0x39, 0x41...0x5a, 0x61...0x7a, 0x2d, 0x2e, 0x5f, 0x7e: true
        default: false
        }
    }

    /// Escapes every byte that `isPlain` rejects, with upper-case digits.
    public static func encode(
        _ bytes: some Sequence<UInt8>, keeping isPlain: (UInt8) -> Bool
    ) -> String {
        func digit(_ value: UInt8) -> UInt8 { value + (value < 10 ? 0x30 : 0x37) }
        var out = Bytes()
        for byte in bytes {
            if isPlain(byte) {
                out.append(byte)
            } else {
                out += [0x25, digit(byte >> 4), digit(byte & 15)]
            }
        }
        return String(decoding: out, as: UTF8.self)
    }

    /// Makes text safe as one segment of a path or one value of a query.
    public static func encode(_ text: String) -> String {
        encode(text.utf8, keeping: isUnreserved)
    }

    /// Nil if a `%` is not followed by two hexadecimal digits.
    public static func decodeStrictly(_ bytes: Bytes) -> Bytes? {
        let (decoded, isValid) = scan(bytes, plusIsSpace: false)
        return isValid ? decoded : nil
    }

    /// Decodes the escapes. A `%` that starts none stays as it is.
    public static func decode(_ text: some StringProtocol, plusIsSpace: Bool = false) -> String {
        let text = String(text)
        guard text.utf8.contains(where: { $0 == 0x25 || plusIsSpace && $0 == 0x2b }) else {
            return text
        }
        return String(
            decoding: scan(Bytes(text.utf8), plusIsSpace: plusIsSpace).bytes, as: UTF8.self)
    }

    private static func scan(_ bytes: Bytes, plusIsSpace: Bool) -> (bytes: Bytes, isValid: Bool) {
        var out = Bytes()
        out.reserveCapacity(bytes.count)
        var (index, isValid) = (0, true)
        while index < bytes.count {
            let byte: UInt8 = bytes[index]
            index += 1
            if byte == 0x25, index + 1 < bytes.count, let high = bytes[index].hexValue,
                let low = bytes[index + 1].hexValue
            {
                out.append(high << 4 | low)
                index += 2
            } else {
                if byte == 0x25 { isValid = false }
                out.append(plusIsSpace && byte == 0x2b ? 0x20 : byte)
            }
        }
        return (out, isValid)
    }
}

extension UInt8 {
    /// The value of a hexadecimal digit in either case.
    public var hexValue: UInt8? {
        if self &- 0x30 < 10 { return self - 0x30 }
        return (self | 0x20) &- 0x61 < 6 ? (self | 0x20) - 0x57 : nil
    }
}
