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

/// Cuts a stream of bytes into gRPC messages.
public struct GRPCDeframer: Sendable {
    private var pending = ByteBuffer()
    private var isBorrowed = false
    private let messageBytesMax: Int

    public init(messageBytesMax: Int) {
        self.messageBytesMax = messageBytesMax
    }

    /// Whether part of a message waits for the rest.
    var isInsideMessage: Bool { pending.readableBytes > 0 }
    /// Of that part.
    var heldBytes: Int { pending.readableBytes }

    public mutating func append(_ bytes: ByteBuffer) {
        if pending.readableBytes == 0 {
            pending = bytes
            isBorrowed = true
        } else {
            pending.writeImmutableBuffer(bytes)
        }
    }

    /// A part of a message waits for the rest in memory of its own: `append` may have been given a
    /// part of a larger buffer.
    private mutating func keep() {
        guard isBorrowed, pending.readableBytes > 0 else { return }
        pending = ByteBuffer(bytes: pending.readableBytesView)
        isBorrowed = false
    }

    /// The next whole message, or nil until more bytes come.
    ///
    /// - Parameter encoding: how the sender compresses; asked for where a message is compressed.
    public mutating func next(
        encoding: @autoclosure () -> String? = nil
    ) throws(GRPCStatus) -> Bytes? {
        guard
            let compressed: UInt8 = pending.getInteger(at: pending.readerIndex),
            let length: UInt32 = pending.getInteger(at: pending.readerIndex + 1)
        else {
            keep()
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
        guard pending.readableBytes >= 5 + Int(length) else {
            keep()
            return nil
        }
        pending.moveReaderIndex(forwardBy: 5)
        let message = pending.readBytes(length: Int(length)) ?? []
        if pending.readableBytes == 0 {
            pending = ByteBuffer()
        } else if pending.readerIndex > 256 * 1024 {
            pending.discardReadBytes()
        }
        guard compressed == 0 else {
            return try GRPCCompression.inflate(
                message, encoding: encoding(), bytesMax: messageBytesMax)
        }
        return message
    }
}
