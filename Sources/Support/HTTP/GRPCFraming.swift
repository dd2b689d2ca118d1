public import Basics
public import NIOCore

extension ByteBuffer {
    /// A message behind gRPC's five-byte prefix: not compressed, and the length big-endian.
    public mutating func writeGRPCMessage(_ message: Bytes) {
        writeGRPCPrefix(UInt32(message.count))
        writeBytes(message)
    }

    mutating func writeGRPCPrefix(_ messageBytes: UInt32) {
        writeInteger(UInt8(0))
        writeInteger(messageBytes)
    }
}

/// Cuts a stream of bytes into gRPC messages. Each byte is copied once, into its message.
public struct GRPCDeframer: Sendable {
    private static let prefixBytes: Int = 5
    /// A message gets at most so many times the room of what has come of it.
    private static let growth: Int = 4

    /// Bytes that are in no message yet.
    private var pending = ByteBuffer()
    /// The prefix of the message that is being gathered.
    private var prefix: (isCompressed: Bool, length: Int)?
    private var message: Bytes = []
    private let messageBytesMax: Int

    public init(messageBytesMax: Int) {
        self.messageBytesMax = messageBytesMax
    }

    /// Whether part of a message waits for the rest.
    var isInsideMessage: Bool { heldBytes > 0 }
    /// Of that part.
    var heldBytes: Int {
        pending.readableBytes + (prefix == nil ? 0 : Self.prefixBytes + message.count)
    }

    public mutating func append(_ bytes: ByteBuffer) {
        if pending.readableBytes == 0 {
            pending = bytes
        } else {
            pending.writeImmutableBuffer(bytes)
        }
    }

    /// The next whole message, or nil until more bytes come.
    ///
    /// - Parameter encoding: how the sender compresses; asked for where a message is compressed.
    public mutating func next(
        encoding: @autoclosure () -> String? = nil
    ) throws(GRPCStatus) -> Bytes? {
        if prefix == nil { prefix = try readPrefix() }
        guard let (isCompressed, length) = prefix else { return nil }
        let count: Int = min(length - message.count, pending.readableBytes)
        if message.count + count > message.capacity {
            message.reserveCapacity(min(length, Self.growth * (message.count + count)))
        }
        unsafe pending.readWithUnsafeReadableBytes { raw in
            unsafe message.append(contentsOf: UnsafeRawBufferPointer(rebasing: raw[..<count]))
            return count
        }
        if pending.readableBytes == 0 { pending = ByteBuffer() }
        guard message.count == length else { return nil }
        prefix = nil
        let whole: Bytes = exchange(&message, with: [])
        guard isCompressed else { return whole }
        return try GRPCCompression.inflate(whole, encoding: encoding(), bytesMax: messageBytesMax)
    }

    private mutating func readPrefix() throws(GRPCStatus) -> (isCompressed: Bool, length: Int)? {
        guard
            let compressed: UInt8 = pending.getInteger(at: pending.readerIndex),
            let length: UInt32 = pending.getInteger(at: pending.readerIndex + 1)
        else {
            // `append` may have been given a part of a larger buffer, which should not stay.
            if pending.readableBytes > 0 { pending = ByteBuffer(bytes: pending.readableBytesView) }
            return nil
        }
        guard compressed <= 1 else {
            throw GRPCStatus(
                .internalError, "grpc: received unexpected payload format \(compressed)")
        }
        guard Int(length) <= messageBytesMax else {
            throw GRPCStatus(
                .resourceExhausted,
                "grpc: received message larger than max (\(length) vs. \(messageBytesMax))")
        }
        pending.moveReaderIndex(forwardBy: Self.prefixBytes)
        return (compressed == 1, Int(length))
    }
}
