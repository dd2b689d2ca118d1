import NIOCore

/// Buffers that wait to be sent. Nearly always there is one, which costs no memory.
struct BufferQueue {
    private var first: ByteBuffer?
    private var rest: CircularBuffer<ByteBuffer>?

    var isEmpty: Bool { first == nil }

    mutating func append(_ buffer: ByteBuffer) {
        if first == nil {
            first = buffer
        } else {
            rest = rest ?? CircularBuffer()
            rest?.append(buffer)
        }
    }

    /// Takes the oldest buffer, or as much of it as is allowed.
    mutating func take(bytesMax: Int) -> ByteBuffer? {
        guard let buffer: ByteBuffer = first else { return nil }
        if bytesMax < buffer.readableBytes { return first?.readSlice(length: bytesMax) }
        first = rest?.popFirst()
        return buffer
    }

    mutating func removeAll() {
        first = nil
        rest = nil
    }
}
