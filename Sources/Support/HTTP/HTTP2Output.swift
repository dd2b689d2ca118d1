import NIOCore

/// The frames of one write to a connection. Large parts of bodies stay in the buffers in which they
/// came, and all else is gathered between them.
struct HTTP2Output {
    /// A shorter part is copied, which costs less than a write and a TLS record of its own.
    private static let sharedBytesMin: Int = 8 << 10
    private static let firstCapacity: Int = 4096

    private var parts: [ByteBuffer] = []
    private var gathered = ByteBuffer()
    private(set) var count: Int = 0

    mutating func write(_ bytes: UnsafeRawBufferPointer) {
        if parts.isEmpty, count == 0 { gathered.reserveCapacity(Self.firstCapacity) }
        unsafe count += gathered.writeBytes(bytes)
    }

    mutating func write(_ part: ByteBuffer) {
        count += part.readableBytes
        guard part.readableBytes >= Self.sharedBytesMin else {
            gathered.writeImmutableBuffer(part)
            return
        }
        if gathered.readableBytes > 0 { parts.append(gathered) }
        gathered = ByteBuffer()
        parts.append(part)
    }

    /// Visits the buffers in their order. None is empty.
    func forEach(_ visit: (ByteBuffer) -> Void) {
        parts.forEach(visit)
        if gathered.readableBytes > 0 { visit(gathered) }
    }
}
