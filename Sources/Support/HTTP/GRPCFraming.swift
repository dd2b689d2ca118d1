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
    /// Names a part of a message that is gathered into an array of its own, given the message's
    /// first bytes and its length.
    public typealias BulkFinder = @Sendable (_ head: Bytes, _ messageBytes: Int) -> Range<Int>?

    private static let prefixBytes: Int = 5
    /// A shorter message is not searched for its bulk, and a longer one only in its first bytes.
    private static let bulkyBytesMin: Int = 4096
    private static let headBytesMax: Int = 512
    /// A message gets at most so many times the room of what has come of it.
    private static let growth: Int = 4

    /// Bytes that are in no message yet.
    private var pending = ByteBuffer()
    /// The prefix of the message that is being gathered.
    private var prefix: (isCompressed: Bool, length: Int)?
    private var message: Bytes = []
    private var bulk: Bytes = []
    /// Of the message that is being gathered; empty if it has no bulk.
    private var bulkPlace: Range<Int> = 0..<0
    private let messageBytesMax: Int
    private let findBulk: BulkFinder?

    /// - Parameter findBulk: The caller of `next` must then call `takeBulk` after each message.
    public init(messageBytesMax: Int, findBulk: BulkFinder? = nil) {
        self.messageBytesMax = messageBytesMax
        self.findBulk = findBulk
    }

    /// Whether part of a message waits for the rest.
    var isInsideMessage: Bool { heldBytes > 0 }
    /// Of that part.
    var heldBytes: Int {
        pending.readableBytes + (prefix == nil ? 0 : Self.prefixBytes + message.count + bulk.count)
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
        if prefix == nil {
            precondition(bulk.isEmpty, "the bulk of the last message was not taken")
            prefix = try readPrefix()
            bulkPlace = placeOfBulk() ?? 0..<0
        }
        guard let (isCompressed, length) = prefix else { return nil }
        Self.move(from: &pending, to: &message, upTo: bulkPlace.lowerBound)
        Self.move(from: &pending, to: &bulk, upTo: bulkPlace.count)
        Self.move(from: &pending, to: &message, upTo: length - bulkPlace.count)
        if pending.readableBytes == 0 { pending = ByteBuffer() }
        guard message.count + bulk.count == length else { return nil }
        prefix = nil
        let whole: Bytes = exchange(&message, with: [])
        guard isCompressed else { return whole }
        return try GRPCCompression.inflate(whole, encoding: encoding(), bytesMax: messageBytesMax)
    }

    /// What the last message lacks; empty if it was whole.
    public mutating func takeBulk() -> Bytes { exchange(&bulk, with: []) }

    private func placeOfBulk() -> Range<Int>? {
        guard let findBulk, let prefix, !prefix.isCompressed, prefix.length >= Self.bulkyBytesMin
        else { return nil }
        return findBulk(Bytes(pending.readableBytesView.prefix(Self.headBytesMax)), prefix.length)
    }

    /// Moves bytes until `target` has `total`, or `source` has none.
    private static func move(
        from source: inout ByteBuffer, to target: inout Bytes, upTo total: Int
    ) {
        let count: Int = min(total - target.count, source.readableBytes)
        guard count > 0 else { return }
        if target.count + count > target.capacity {
            target.reserveCapacity(min(total, growth * (target.count + count)))
        }
        unsafe source.readWithUnsafeReadableBytes { raw in
            unsafe target.append(contentsOf: UnsafeRawBufferPointer(rebasing: raw[..<count]))
            return count
        }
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
