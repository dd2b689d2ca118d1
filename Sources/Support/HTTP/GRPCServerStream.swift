public import Basics
public import NIOCore
import Synchronization

/// Gets the messages of one streaming call, on the event loop.
public protocol GRPCMessageReceiver: AnyObject {
    func receive(_ message: Bytes)
    /// The client sends no more; the answer may go on.
    func receiveEnd()
    /// The client is gone.
    func cancelled()
}

/// The answering half of a streaming call; any thread.
public final class GRPCServerStream: @unchecked Sendable {
    // Sendable because `loopCall` is used on the event loop only.
    private let stream: any HTTPServerStream
    private let meter: GRPCCallMeter
    private let hasEnded = Atomic(false)
    /// What the message lacks that `begin` has begun.
    private let missingBytes: Atomic<Int> = Atomic(0)
    /// Who gets the client's messages. Not the service's receiver: an object to which there is a
    /// weak reference is dear to hand about.
    weak var loopCall: GRPCStreamReceiver?

    init(_ stream: any HTTPServerStream, meter: GRPCCallMeter) {
        self.stream = stream
        self.meter = meter
    }

    public var eventLoop: any EventLoop { stream.eventLoop }
    public var budget: MemoryBudget? { stream.budget }

    /// Sends the response headers now instead of with the first message. Once, if at all;
    /// the router has done it when the handler is called.
    func start() {
        assertOwner(eventLoop.inEventLoop)
        stream.sendHead(status: 200, headers: grpcResponseHeaders)
    }

    public func send(_ message: Bytes) {
        send([], message)
    }

    /// Sends a message in two parts, so that nobody has to put them together first.
    public func send(_ head: Bytes, _ body: Bytes) {
        let count = head.count + body.count
        var buffer = ByteBufferAllocator().buffer(capacity: count + 5)
        buffer.writeGRPCPrefix(UInt32(count))
        buffer.writeBytes(head)
        buffer.writeBytes(body)
        meter.sent(messageBytes: count)
        stream.send(buffer)
    }

    /// A body of this size or more is queued as it is, and shared with whoever else sends it.
    private static let sharedBytesMin = 2048

    /// As `send(_:_:)`, without a copy of a large body. Only from the event loop, and only if
    /// nobody sends on this stream from elsewhere.
    package func send(_ head: Bytes, sharing body: ByteBuffer) {
        assertOwner(eventLoop.inEventLoop)
        let count = head.count + body.readableBytes
        let isShared = body.readableBytes >= Self.sharedBytesMin
        var buffer = ByteBufferAllocator().buffer(capacity: 5 + (isShared ? head.count : count))
        buffer.writeGRPCPrefix(UInt32(count))
        buffer.writeBytes(head)
        if !isShared { buffer.writeImmutableBuffer(body) }
        meter.sent(messageBytes: count)
        stream.send(buffer)
        if isShared { stream.send(body) }
    }

    /// Begins a message whose other bytes follow with `send(part:)`. Nothing else may be sent
    /// before it is whole.
    package func begin(messageBytes: UInt32, _ head: Bytes) {
        var buffer: ByteBuffer = ByteBufferAllocator().buffer(capacity: 5 + head.count)
        buffer.writeGRPCPrefix(messageBytes)
        buffer.writeBytes(head)
        meter.sent(messageBytes: Int(messageBytes))
        missingBytes.store(Int(messageBytes) - head.count, ordering: .relaxed)
        stream.send(buffer)
    }

    package func send(part: ByteBuffer) {
        missingBytes.wrappingSubtract(part.readableBytes, ordering: .relaxed)
        stream.send(part)
    }

    /// Runs `work` on the event loop, never before this returns; many calls cost one wake-up.
    package func later(_ work: @escaping @Sendable () -> Void) {
        if let queue = stream.workQueue { queue.run(work) } else { eventLoop.execute(work) }
    }

    /// False when the client is slow: send no more until `whenWritable` calls.
    public var isWritable: Bool { stream.isWritable }
    /// Whether the client has taken what was sent, but for little: `whenWritable` would call at
    /// once.
    public var isDrained: Bool { stream.bufferedBytes <= HTTPLimits.streamLowWaterBytes }

    /// Sent, and not yet taken by the client.
    package var bufferedBytes: Int { stream.bufferedBytes }

    /// Answered to the end, or the client is gone.
    public var isOver: Bool { hasEnded.load(ordering: .relaxed) }

    public func whenWritable(_ callback: @escaping @Sendable () -> Void) {
        stream.whenWritable(callback)
    }

    /// Notes the end, once: a client may go away while its stream is being finished.
    func ended(_ code: GRPCStatus.Code) {
        if !hasEnded.exchange(true, ordering: .relaxed) { meter.ended(code) }
    }

    /// Within a message, gRPC clients see Unavailable instead of `status`.
    public func finish(_ status: GRPCStatus) {
        ended(status.code)
        guard missingBytes.load(ordering: .relaxed) == 0 else {
            return stream.breakOff(trailers: status.trailers)
        }
        stream.end(trailers: status.trailers)
    }

    /// Ends the call whatever its receiver is about, which hears of it as if the client were gone.
    public func abort(_ status: GRPCStatus) {
        eventLoop.execute {
            guard !self.isOver else { return }
            guard let call = self.loopCall else { return self.finish(status) }
            call.fail(status)
        }
    }
}
