import Basics

/// Fresh names; randomness is an argument.
public enum Names {
    /// Without vowels and look-alikes, so that no words come out.
    private static let alphabet = Bytes("bcdfghjklmnpqrstvwxz2456789".utf8)

    /// The five characters behind a `generateName`.
    public static func suffix(using random: inout some RandomNumberGenerator) -> String {
        suffix(5, using: &random)
    }

    public static func suffix(
        _ count: Int, using random: inout some RandomNumberGenerator
    ) -> String {
        var out = Bytes()
        out.reserveCapacity(count)
        for _ in 0..<count {
            out.append(alphabet[Int(random.next(upperBound: UInt64(alphabet.count)))])
        }
        return String(decoding: out, as: UTF8.self)
    }

    /// A version 4 UUID.
    public static func uid(using random: inout some RandomNumberGenerator) -> String {
        let first: UInt64 = random.next()
        let second: UInt64 = random.next()
        return uuid(high: first & ~0xf000 | 0x4000, low: second & (UInt64.max >> 2) | 1 << 63)
    }

    private static func uuid(high: UInt64, low: UInt64) -> String {
        var text: Bytes = Bytes(repeating: UInt8(ascii: "-"), count: 36)
        var place: Int = 0
        for index in 0..<32 {
            if (8...20).contains(index), index % 4 == 0 { place += 1 }
            let word: UInt64 = index < 16 ? high : low
            let shift: Int = 60 - index % 16 * 4
            let digit: UInt8 = UInt8(truncatingIfNeeded: word >> shift) & 15
            text[place] = digit + (digit < 10 ? 0x30 : 0x57)
            place += 1
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// Upstream's hash of 32 bits as it stands in names: decimal digits through the alphabet.
    public static func safeEncode(_ text: String) -> String {
        String(decoding: text.utf8.map { alphabet[Int($0) % alphabet.count] }, as: UTF8.self)
    }

    /// `generateName` and a suffix, cut to upstream's 63 bytes.
    public static func generated(_ base: String, suffix: String) -> String {
        let room = 63 - suffix.utf8.count
        if base.utf8.count <= room { return base + suffix }
        return String(decoding: base.utf8.prefix(max(0, room)), as: UTF8.self) + suffix
    }
}
