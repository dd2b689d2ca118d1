import Basics

/// Tells whether a block has changed, at the speed of memory. It is the NH hash of UMAC on 64-bit
/// words, with a random key that never leaves the process.
///
/// A CRC would not do, because it is the same for all database pages that end in their own CRC.
enum BlockHash {
    private static let key: [UInt64] = (0..<MirrorRecord.blockBytes / 8).map { _ in
        .random(in: 0 ... .max)
    }

    /// The block has at most `MirrorRecord.blockBytes`.
    static func digest(_ block: Bytes) -> Bytes {
        let padded =
            block.count.isMultiple(of: 16) ? block : block + Bytes(zeros: -block.count & 15)
        let key = key
        var (high, low): (UInt64, UInt64) = (0, UInt64(block.count))
        unsafe padded.withUnsafeBytes { bytes in
            for pair in 0..<bytes.count / 16 {
                let (first, second) = unsafe bytes.loadUnaligned(
                    fromByteOffset: pair &* 16, as: (UInt64, UInt64).self)
                let product = (first &+ key[pair &* 2]).multipliedFullWidth(
                    by: second &+ key[pair &* 2 &+ 1])
                let sum = low.addingReportingOverflow(product.low)
                (high, low) = (high &+ product.high &+ (sum.overflow ? 1 : 0), sum.partialValue)
            }
        }
        return unsafe withUnsafeBytes(of: (high, low)) { unsafe Bytes($0) }
    }
}
