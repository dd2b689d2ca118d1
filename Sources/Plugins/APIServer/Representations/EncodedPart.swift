import Basics
import Documents
import NIOCore

/// Bytes of a response, which stay where they are until they are sent.
enum EncodedPart: Sendable {
    case bytes(ArraySlice<UInt8>)
    /// The transport takes it without a copy.
    case buffer(ByteBuffer)
    /// Stands for what this text decodes to. It has whole groups, without padding.
    case base64(ArraySlice<UInt8>)
    /// Up to eight bytes, the first in the lowest bits.
    case word(UInt64, count: Int)

    var count: Int {
        switch self {
        case .bytes(let bytes): bytes.count
        case .buffer(let buffer): buffer.readableBytes
        case .base64(let text): text.count / 4 * 3
        case .word(_, let count): count
        }
    }

    /// Two parts with the same bytes. The first has at most `size`, which must lie within this
    /// part, unless that is inside the first group of base64: then it is this group, decoded.
    fileprivate func split(at size: Int) -> (EncodedPart, EncodedPart) {
        switch self {
        case .bytes(let bytes): return (.bytes(bytes.prefix(size)), .bytes(bytes.dropFirst(size)))
        case .buffer(var buffer):
            let first: ByteBuffer = buffer.readSlice(length: size) ?? ByteBuffer()
            return (.buffer(first), .buffer(buffer))
        case .base64(let text):
            let length: Int = 4 * max(1, size / 3)
            let first: EncodedPart = .base64(text.prefix(length))
            let rest: EncodedPart = .base64(text.dropFirst(length))
            return (size < 3 ? .bytes(Bytes(joining: [first])[...]) : first, rest)
        case .word(let word, let count):
            return (.word(word, count: size), .word(word >> (8 * size), count: count - size))
        }
    }

    func append(to out: inout Bytes) {
        switch self {
        case .bytes(let bytes): out += bytes
        case .buffer(let buffer): unsafe buffer.withUnsafeReadableBytes { unsafe out += $0 }
        case .base64: out += Bytes(joining: [self])
        case .word(let word, let count):
            for index in 0..<count { out.append(UInt8(truncatingIfNeeded: word >> (8 * index))) }
        }
    }

    /// `out` has room for exactly `count` bytes.
    fileprivate func write(to out: UnsafeMutableRawBufferPointer) {
        switch self {
        case .bytes(let bytes): unsafe bytes.withUnsafeBytes { unsafe out.copyMemory(from: $0) }
        case .buffer(let buffer):
            unsafe buffer.withUnsafeReadableBytes { unsafe out.copyMemory(from: $0) }
        case .base64(let text):
            // The decoder may write two bytes too many, except for a single group.
            let length: Int = max(0, text.count - 4)
            unsafe Self.decode(text.prefix(length), to: out[..<(length / 4 * 3)])
            unsafe Self.decode(text.dropFirst(length), to: out[(length / 4 * 3)...])
        case .word(let word, let count):
            for index in 0..<count {
                unsafe out[index] = UInt8(truncatingIfNeeded: word >> (8 * index))
            }
        }
    }

    private static func decode(
        _ text: ArraySlice<UInt8>, to room: Slice<UnsafeMutableRawBufferPointer>
    ) {
        let out = unsafe UnsafeMutableRawBufferPointer(rebasing: room).bindMemory(to: UInt8.self)
        guard let start = out.baseAddress else { return }
        let result: Result<Int, Base64Error> = unsafe text.withUnsafeBufferPointer {
            unsafe Base64.decode($0, into: start)
        }
        // The text has been checked. Even so, a client must never get what the memory held before.
        if result != .success(out.count) { unsafe out.initialize(repeating: 0) }
    }
}

extension ArraySlice<EncodedPart> {
    fileprivate var byteCount: Int { reduce(0) { $0 + $1.count } }

    /// Returns the number of bytes.
    fileprivate func write(to out: UnsafeMutableRawBufferPointer) -> Int {
        var written: Int = 0
        for part in self {
            let end: Int = written + part.count
            unsafe part.write(to: UnsafeMutableRawBufferPointer(rebasing: out[written..<end]))
            written = end
        }
        return written
    }
}

extension Bytes {
    init(joining parts: [EncodedPart]) {
        unsafe self.init(unsafeUninitializedCapacity: parts[...].byteCount) { room, count in
            count = unsafe parts[...].write(to: UnsafeMutableRawBufferPointer(room))
        }
    }
}

extension [EncodedPart] {
    /// For parts of which the next is last. Moves as many bytes to `piece` as there is room for.
    mutating func pop(into piece: inout [EncodedPart], room: inout Int) {
        while room > 0, let part: EncodedPart = popLast() {
            let count: Int = part.count
            if count <= room {
                piece.append(part)
                room -= count
            } else {
                let (first, rest): (EncodedPart, EncodedPart) = part.split(at: room)
                self += [rest, first]
            }
        }
    }

    /// The same bytes for the transport. Buffers are passed on, and what lies between is joined.
    var buffers: [ByteBuffer] {
        var buffers: [ByteBuffer] = []
        var start: Int = 0
        func join(upTo end: Int) {
            let size: Int = self[start..<end].byteCount
            guard size > 0 else { return }
            var joined: ByteBuffer = ByteBufferAllocator().buffer(capacity: size)
            unsafe joined.writeWithUnsafeMutableBytes(minimumWritableBytes: size) {
                unsafe self[start..<end].write(to: $0)
            }
            buffers.append(joined)
        }
        for index in indices {
            guard case .buffer(let buffer) = self[index] else { continue }
            join(upTo: index)
            buffers.append(buffer)
            start = index + 1
        }
        join(upTo: count)
        return buffers
    }
}
