package import Basics
import Glibc

/// The value that a `ByteDelta` builds, as the places of its bytes in the instructions and in the
/// base. It can be checked and stored without being put together. It owns no memory.
@unsafe package struct ValuePieces {
    @safe private static let usualEdits: Int = 64

    /// In the order of the value.
    private(set) var pieces: [UnsafeRawBufferPointer] = unsafe []
    private(set) var count: Int = 0

    /// Calls `body` with the value. Returns nil instead unless the instructions fit the base, which
    /// is given in parts, and build exactly `count` bytes.
    package static func with<Value>(
        _ instructions: Bytes, base: [UnsafeRawBufferPointer], count: Int,
        _ body: (ValuePieces) throws(KeyspaceError) -> Value?
    ) throws(KeyspaceError) -> Value? {
        unsafe try withRaw(instructions) { literals throws(KeyspaceError) -> Value? in
            var value = unsafe ValuePieces()
            guard unsafe value.follow(instructions, literals, base, count: count) else {
                return nil
            }
            return unsafe try body(value)
        }
    }

    /// Its CRC32C.
    var checksum: UInt32 {
        unsafe pieces.reduce(0) { unsafe CRC32C.checksum($1, continuing: $0) }
    }

    package var bytes: Bytes {
        var writer = unsafe ByteWriter(reserving: count)
        unsafe pieces.forEach { unsafe writer.write(raw: $0) }
        return writer.bytes
    }

    package func equals(_ other: Bytes) -> Bool {
        guard unsafe other.count == count else { return false }
        return unsafe other.withUnsafeBytes { raw in
            var rest: Slice<UnsafeRawBufferPointer> = unsafe raw[...]
            return unsafe pieces.allSatisfy { piece in
                defer { unsafe rest = rest.dropFirst(piece.count) }
                guard let mine: UnsafeRawPointer = piece.baseAddress,
                    let theirs = unsafe UnsafeRawBufferPointer(rebasing: rest).baseAddress
                else { return piece.count == 0 }
                return unsafe memcmp(mine, theirs, piece.count) == 0
            }
        }
    }

    /// - Parameter literals: the memory of `instructions`.
    private mutating func follow(
        _ instructions: Bytes, _ literals: UnsafeRawBufferPointer,
        _ base: [UnsafeRawBufferPointer], count wanted: Int
    ) -> Bool {
        // Where each part of the base begins, and then its end.
        var starts = unsafe [Int](repeating: 0, count: base.count + 1)
        for number in unsafe base.indices {
            starts[number + 1] = unsafe starts[number] + base[number].count
        }
        let baseBytes: Int = starts[starts.count - 1]
        unsafe pieces.reserveCapacity(base.count + Self.usualEdits)
        var reader = ByteReader(instructions)
        while !reader.isAtEnd {
            guard let literal = try? Int(clamping: reader.readVarint("length of a literal")),
                case let first = reader.offset,
                (try? reader.skip("literal", count: literal)) != nil,
                var start = try? Int(clamping: reader.readVarint("offset")),
                let length = try? Int(clamping: reader.readVarint("length")),
                length <= baseBytes - start, unsafe literal + length <= wanted - count
            else { return false }
            unsafe add(literals[first..<first + literal])
            let end: Int = start + length
            var part: Int = Self.part(holding: start, starts)
            while start < end {
                let next: Int = min(end, starts[part + 1])
                unsafe add(base[part][start - starts[part]..<next - starts[part]])
                (start, part) = (next, part + 1)
            }
        }
        return unsafe count == wanted
    }

    private mutating func add(_ piece: Slice<UnsafeRawBufferPointer>) {
        guard unsafe !piece.isEmpty else { return }
        unsafe pieces.append(UnsafeRawBufferPointer(rebasing: piece))
        unsafe count += piece.count
    }

    /// The last part that begins at the offset or before it.
    @safe private static func part(holding offset: Int, _ starts: [Int]) -> Int {
        var (low, high): (Int, Int) = (0, starts.count - 1)
        while low + 1 < high {
            let middle: Int = (low + high) / 2
            if starts[middle] <= offset { low = middle } else { high = middle }
        }
        return low
    }
}
