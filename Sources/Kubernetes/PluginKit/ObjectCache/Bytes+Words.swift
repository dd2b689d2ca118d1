import Basics

extension Array where Element == UInt8 {
    /// Eight bytes, the first in the lowest bits.
    @inline(__always) func word(at position: Int) -> UInt64 {
        precondition(position >= 0 && position <= count - 8, "a word outside of the bytes")
        return unsafe withUnsafeBytes {
            unsafe $0.loadUnaligned(fromByteOffset: position, as: UInt64.self).littleEndian
        }
    }

    /// The number of equal bytes from these positions on.
    func matchLength(at start: Int, _ other: Bytes, at otherStart: Int) -> Int {
        let limit: Int = Swift.min(count - start, other.count - otherStart)
        var length: Int = 0
        if limit >= 128 {
            precondition(start >= 0 && otherStart >= 0, "a match outside of the bytes")
            let left: Span<UInt8> = span
            let right: Span<UInt8> = other.span
            while length &+ 32 <= limit {
                let one = unsafe left.bytes.unsafeLoadUnaligned(
                    fromUncheckedByteOffset: start &+ length, as: SIMD4<UInt64>.self)
                let two = unsafe right.bytes.unsafeLoadUnaligned(
                    fromUncheckedByteOffset: otherStart &+ length, as: SIMD4<UInt64>.self)
                let bits: SIMD4<UInt64> = one ^ two
                if bits.x | bits.y | bits.z | bits.w != 0 { break }
                length &+= 32
            }
        }
        while length + 8 <= limit {
            let difference: UInt64 = word(at: start + length) ^ other.word(at: otherStart + length)
            if difference != 0 { return length + difference.trailingZeroBitCount / 8 }
            length += 8
        }
        while length < limit, self[start + length] == other[otherStart + length] { length += 1 }
        return length
    }

    /// Avoids the reference counting of a slice.
    mutating func append(_ source: Bytes, _ range: Range<Int>) {
        precondition(range.lowerBound >= 0 && range.upperBound <= source.count, "a bad range")
        unsafe source.withUnsafeBufferPointer {
            unsafe append(contentsOf: UnsafeBufferPointer(rebasing: $0[range]))
        }
    }
}

/// A dictionary key that hashes its bytes in one call. An array hashes them one by one.
public struct BytesKey: Sendable, Hashable {
    public let bytes: [UInt8]

    public init(_ bytes: [UInt8]) { self.bytes = bytes }

    public static func == (left: BytesKey, right: BytesKey) -> Bool {
        left.bytes.count == right.bytes.count
            && left.bytes.matchLength(at: 0, right.bytes, at: 0) == left.bytes.count
    }

    public func hash(into hasher: inout Hasher) {
        unsafe bytes.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
    }
}
