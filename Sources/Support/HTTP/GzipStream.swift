package import Basics
import CZlib

/// Compresses a body piece by piece, into one gzip member (RFC 1952). It holds no buffer between
/// pieces, so a slow client costs no memory.
package struct GzipStream: Sendable {
    private var header: Bytes = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 4, 0xff]
    private var checksum: UInt = 0
    private var length: Int = 0

    package init() {}

    /// Continues the stream with a piece that is compressed already.
    mutating func append(_ piece: BodyPiece, to out: inout Bytes) {
        out += header
        header = []
        out += piece.bytes
        checksum = crc32_combine(checksum, piece.checksum, piece.length)
        length += piece.length
    }

    /// The next bytes of the stream, from which a client can restore all of `piece`.
    package mutating func compress(_ piece: Bytes, isLast: Bool) -> Bytes {
        var out: Bytes = header
        header = []
        DeflateEncoder.append(piece, isLast: isLast, to: &out)
        if !piece.isEmpty { checksum = unsafe crc32_z(checksum, piece, piece.count) }
        length += piece.count
        guard isLast else { return out }
        var trailer = ByteWriter()
        trailer.writeLittleEndian(UInt32(truncatingIfNeeded: checksum))
        trailer.writeLittleEndian(UInt32(truncatingIfNeeded: length))
        out += trailer.bytes
        return out
    }
}
