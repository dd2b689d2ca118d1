package import Basics

/// Instructions that build one value from another: docs/internals/formats/keyspace.md.
package enum ByteDelta {
    /// The shortest run that is copied, and the distance between the base's indexed offsets.
    private static let blockBytes: Int = 32
    /// After so many bytes without a match the search takes long steps.
    private static let denseSearchBytes: Int = 256

    /// The instructions that build `target` from `base`, or nil if they exceed `bytesMax`.
    /// Takes time in proportion to the two lengths.
    package static func make(_ target: Bytes, from base: Bytes, bytesMax: Int) -> Bytes? {
        unsafe withRaw(base) { base in
            unsafe withRaw(target) { unsafe search($0, base, bytesMax: bytesMax) }
        }
    }

    /// Nil unless the instructions fit `base` and build exactly `count` bytes.
    package static func apply(_ instructions: Bytes, to base: Bytes, count: Int) -> Bytes? {
        unsafe withRaw(base) { base -> Bytes? in
            unsafe try? ValuePieces.with(instructions, base: [base], count: count) {
                unsafe $0.bytes
            }
        }
    }

    /// Whether the instructions build `target` from `base`.
    package static func builds(_ target: Bytes, _ instructions: Bytes, from base: Bytes) -> Bool {
        let isSame: Bool? = unsafe withRaw(base) { base -> Bool? in
            unsafe try? ValuePieces.with(instructions, base: [base], count: target.count) {
                unsafe $0.equals(target)
            }
        }
        return isSame == true
    }

    private static func search(
        _ target: UnsafeRawBufferPointer, _ base: UnsafeRawBufferPointer, bytesMax: Int
    ) -> Bytes? {
        let offsets: [UInt32] = unsafe index(base)
        var writer = ByteWriter()
        // The target is covered up to `done`. The last copy came from `shift` bytes further on.
        var (done, next, shift) = (0, 0, 0)
        func emit(literalEnd: Int, start: Int, length: Int) {
            writer.writeCounted(unsafe Bytes(target[done..<literalEnd]))
            writer.writeVarint(UInt64(start))
            writer.writeVarint(UInt64(length))
            done = literalEnd + length
        }
        while next + blockBytes <= target.count {
            guard writer.count + next - done <= bytesMax else { return nil }
            var start: Int = next + shift
            var length: Int = unsafe commonLength(target, next, base, start)
            if length < blockBytes {
                start = Int(offsets[unsafe slot(target, next, of: offsets.count)])
                length = unsafe commonLength(target, next, base, start)
            }
            guard length >= blockBytes else {
                // The long step is odd, so it still meets an indexed offset of any long run.
                next += next - done < denseSearchBytes ? 1 : blockBytes + 1
                continue
            }
            while next > done, start > 0, unsafe target[next - 1] == base[start - 1] {
                (next, start, length) = (next - 1, start - 1, length + 1)
            }
            emit(literalEnd: next, start: start, length: length)
            (shift, next) = (start - next, done)
        }
        if done < target.count { emit(literalEnd: target.count, start: 0, length: 0) }
        return writer.count <= bytesMax ? writer.bytes : nil
    }

    /// A hash table of the blocks' offsets. Of equal blocks it has the first, whose run is longest.
    private static func index(_ base: UnsafeRawBufferPointer) -> [UInt32] {
        let blocks: Int = base.count / blockBytes
        var offsets = [UInt32](repeating: 0, count: 2 * blocks + 1)
        for block in (0..<blocks).reversed() {
            let offset: Int = block * blockBytes
            offsets[unsafe slot(base, offset, of: offsets.count)] = UInt32(clamping: offset)
        }
        return offsets
    }

    private static func slot(_ bytes: UnsafeRawBufferPointer, _ offset: Int, of count: Int) -> Int {
        var hash: UInt64 = 0
        for number in 0..<blockBytes / 8 {
            hash = unsafe (hash ^ word(bytes, offset + 8 * number)) &* 0x9e37_79b9_7f4a_7c15
        }
        return Int(hash.multipliedFullWidth(by: UInt64(count)).high)
    }

    private static func commonLength(
        _ target: UnsafeRawBufferPointer, _ next: Int, _ base: UnsafeRawBufferPointer, _ start: Int
    ) -> Int {
        let limit: Int = min(target.count - next, base.count - start)
        var length: Int = 0
        while length + 8 <= limit, unsafe word(target, next + length) == word(base, start + length)
        {
            length += 8
        }
        while length < limit, unsafe target[next + length] == base[start + length] { length += 1 }
        return length
    }

    private static func word(_ bytes: UnsafeRawBufferPointer, _ offset: Int) -> UInt64 {
        unsafe bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
    }
}
