package import Basics
import CZlib

/// A part of many bodies, which is compressed once for all of them.
package struct BodyPiece: Sendable {
    /// As they are sent.
    package let bytes: Bytes
    /// The size and the CRC-32 of the plain text.
    package let length: Int
    package let checksum: UInt

    package init(_ text: Bytes, gzip: Bool) {
        var sent: Bytes = gzip ? [] : text
        if gzip { DeflateEncoder.append(text, isLast: false, to: &sent) }
        // A copy has no spare capacity.
        bytes = unsafe sent.withUnsafeBufferPointer { unsafe Bytes($0) }
        length = text.count
        checksum = text.isEmpty ? 0 : unsafe crc32_z(0, text, text.count)
    }

    /// The whole body. All pieces must have been made with the same `gzip`.
    package static func join(_ pieces: [BodyPiece], gzip: Bool) -> Bytes {
        var stream = GzipStream()
        var out: Bytes = []
        out.reserveCapacity(pieces.reduce(64) { $0 + $1.bytes.count })
        for piece in pieces {
            if gzip { stream.append(piece, to: &out) } else { out += piece.bytes }
        }
        if gzip { out += stream.compress([], isLast: true) }
        return out
    }
}
