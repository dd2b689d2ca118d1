package import Basics

/// A time zone's offsets from UTC, as a TZif file of version 2 or later has them (RFC 8536).
package struct ZoneRules: Sendable {
    package static let utc: ZoneRules = ZoneRules(offset: 0)

    private var first: Int64 = 0
    private var changes: [(time: Int64, offset: Int64)] = []
    /// Applies from the last change on.
    private var later: YearlyRule?

    init(offset: Int64) { first = offset }

    /// Nil unless the rule is a POSIX `TZ` value.
    init?(rule: String) {
        guard let rule = YearlyRule(rule) else { return nil }
        later = rule
    }

    /// Nil unless the bytes are a whole file.
    package init?(tzif bytes: Bytes) {
        guard let old = Block(bytes, at: 0, timeSize: 4),
            let block = Block(bytes, at: old.end, timeSize: 8), block.typeCount > 0,
            bytes.count >= block.end + 2, bytes[block.end] == 0x0a, bytes.last == 0x0a
        else { return nil }
        let indices: Int = block.start + block.changeCount * 8
        let offsets: [Int64] = (0..<block.typeCount).map {
            Self.signed(bytes, at: indices + block.changeCount + $0 * 6, size: 4)
        }
        first = offsets[0]
        for number in 0..<block.changeCount {
            let type = Int(bytes[indices + number])
            guard type < offsets.count else { return nil }
            let time: Int64 = Self.signed(bytes, at: block.start + number * 8, size: 8)
            changes.append((time, offsets[type]))
        }
        let footer = String(decoding: bytes[(block.end + 1)...].dropLast(), as: UTF8.self)
        later = YearlyRule(footer)
        guard footer.isEmpty || later != nil else { return nil }
    }

    /// The seconds that local time is ahead of UTC at a Unix time.
    package func offset(at time: Int64) -> Int64 {
        var (low, high) = (0, changes.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if changes[middle].time <= time { low = middle + 1 } else { high = middle }
        }
        if low == changes.count, let later { return later.offset(at: time) }
        return low == 0 ? first : changes[low - 1].offset
    }

    private static func signed(_ bytes: Bytes, at start: Int, size: Int) -> Int64 {
        bytes[start + 1..<start + size].reduce(Int64(Int8(bitPattern: bytes[start]))) {
            $0 << 8 | Int64($1)
        }
    }

    /// The extent of the data behind a header. A file has one with short times, then one with long.
    private struct Block {
        let start: Int
        let end: Int
        let changeCount: Int
        let typeCount: Int

        init?(_ bytes: Bytes, at header: Int, timeSize: Int) {
            start = header + 44
            guard bytes.count >= start, bytes[header...].starts(with: "TZif".utf8) else {
                return nil
            }
            let counts: [Int] = (0..<6).map {
                Int(ZoneRules.signed(bytes, at: header + 20 + $0 * 4, size: 4) & 0xffff_ffff)
            }
            let sizes: [Int] = [1, 1, timeSize + 4, timeSize + 1, 6, 1]
            end = zip(counts, sizes).reduce(start) { $0 + $1.0 * $1.1 }
            (changeCount, typeCount) = (counts[3], counts[4])
        }
    }
}
