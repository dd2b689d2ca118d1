import Basics

/// What the reader and the writer of POSIX tar archives share. Sparse files are in GNU's format 1.0
/// and extended attributes in `SCHILY.xattr` records, as GNU tar has them.
enum TarFormat {
    static let blockBytes: Int = 512
    /// Of the extended header of one entry, which holds its path and attributes.
    static let recordBytesMax: Int = 64 << 20
    static let extendedFlag: UInt8 = UInt8(ascii: "x")
    static let attributePrefix: Bytes = Bytes("SCHILY.xattr.".utf8)
    static let magicText: Bytes = Bytes("ustar\u{0}00".utf8)

    // The fields of a header.
    static let name: Range<Int> = 0..<100
    static let mode: Range<Int> = 100..<108
    static let user: Range<Int> = 108..<116
    static let group: Range<Int> = 116..<124
    static let size: Range<Int> = 124..<136
    static let modified: Range<Int> = 136..<148
    static let checksum: Range<Int> = 148..<156
    static let flag: Int = 156
    static let target: Range<Int> = 157..<257
    static let magic: Range<Int> = 257..<265
    static let major: Range<Int> = 329..<337
    static let minor: Range<Int> = 337..<345
    static let prefix: Range<Int> = 345..<500

    /// The checksum field counts as spaces.
    static func sum(_ header: Bytes) -> Int64 {
        var sum: Int64 = 8 * 0x20
        for byte in header { sum += Int64(byte) }
        for byte in header[checksum] { sum -= Int64(byte) }
        return sum
    }

    static func padding(after count: Int64) -> Int { Int(-count & Int64(blockBytes - 1)) }
}
