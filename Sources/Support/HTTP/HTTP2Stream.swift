import Basics
import NIOCore
import Synchronization

/// One request over HTTP/2, on either side.
///
/// The `loop…` members belong to the event loop; the protocol's members may be called from any
/// thread and cross over through the loop's mailbox, many at a time.
final class HTTP2Stream: HTTPServerStream, HTTPClientStream, @unchecked Sendable {
    let connection: HTTP2Connection
    /// Bytes sent and not yet taken by nghttp2, those still in the mailbox included.
    private let buffered = Atomic<Int>(0)

    // Event loop only.
    var loopID: Int32
    var loopReceiver: (any HTTPRequestReceiver)?
    var loopResponseReceiver: (any HTTPResponseReceiver)?
    var loopQueue = BufferQueue()
    /// The part of `buffered` that has crossed over.
    var loopQueuedBytes = 0
    var loopHasHead = false
    /// Whether the response is an error or a redirect.
    var loopHasErrorHead: Bool = false
    var loopHasFlushedHead = false
    /// When it was opened, if more than `HTTPLimits.freeStreams` were open then.
    var loopOpenedAmongMany: NIODeadline?
    var isBodyless = false
    var loopIsEnded = false
    var loopTrailers: HTTPHeaders?
    var loopIsDeferred = false
    var loopSentEnd = false
    var loopRemoteEnded = false
    var loopIsClosed = false
    var loopDropsBody = false
    /// Part of the body was dropped for lack of memory, so the response must not end in order.
    var loopHasLostData: Bool = false
    var loopUnconsumed = 0
    /// Counted on a guarded port, until the window is widened.
    var loopConsumed: Int = 0
    /// What is missing of a body whose length was announced.
    var loopBodyBytesLeft: Int?
    /// The request is malformed or answered, and its handler hears no more of it.
    var loopIsRefused = false
    var loopWritableCallbacks: [@Sendable () -> Void] = []
    /// For being open, if it is one of many or has large headers.
    var loopCharge: BudgetShare?
    /// Counts only while something waits.
    var loopLastProgress = NIODeadline.uptimeNanoseconds(0)

    init(_ connection: HTTP2Connection, id: Int32) {
        self.connection = connection
        loopID = id
    }

    enum Command {
        case open(HTTPClientRequest, endsRequest: Bool, any HTTPResponseReceiver)
        case proceed
        case head(status: Int, HTTPHeaders)
        case data(ByteBuffer)
        case end(trailers: HTTPHeaders)
        case respond(status: Int, HTTPHeaders, ByteBuffer?, trailers: HTTPHeaders)
        case reset(UInt32)
        case breakOff
        case consumed(Int)
        case whenWritable(@Sendable () -> Void)
    }

    var eventLoop: any EventLoop { connection.eventLoop }
    var workQueue: (any WorkQueue)? { connection.mailbox }
    var bufferedBytes: Int { buffered.load(ordering: .relaxed) }

    func sendContinue() { connection.perform(.proceed, on: self) }

    func sendHead(status: Int, headers: HTTPHeaders) {
        connection.perform(.head(status: status, headers), on: self)
    }

    func send(_ bytes: ByteBuffer) {
        guard bytes.readableBytes > 0 else { return }
        addBuffered(bytes.readableBytes)
        connection.perform(.data(bytes), on: self)
    }

    func respond(status: Int, headers: HTTPHeaders, body: ByteBuffer?, trailers: HTTPHeaders) {
        if let body { addBuffered(body.readableBytes) }
        connection.perform(.respond(status: status, headers, body, trailers: trailers), on: self)
    }

    func end(trailers: HTTPHeaders) { connection.perform(.end(trailers: trailers), on: self) }
    func end() { end(trailers: [:]) }
    func reset() { connection.perform(.reset(HTTP2ErrorCode.internalError), on: self) }
    func breakOff(trailers: HTTPHeaders) { connection.perform(.breakOff, on: self) }
    func cancel() { connection.perform(.reset(HTTP2ErrorCode.cancel), on: self) }
    func consumed(_ count: Int) { connection.perform(.consumed(count), on: self) }

    func whenWritable(_ callback: @escaping @Sendable () -> Void) {
        connection.perform(.whenWritable(callback), on: self)
    }

    var pass: ConnectionPass? { connection.service?.pass }
    var budget: MemoryBudget? { connection.limits.budget }

    private func addBuffered(_ count: Int) {
        budget?.take(count)
        buffered.wrappingAdd(count, ordering: .relaxed)
    }

    func subtractBuffered(_ count: Int) {
        budget?.give(count)
        buffered.wrappingSubtract(count, ordering: .relaxed)
    }

    /// Tells what the next frame can carry.
    func loopOffer(bytesMax: Int) -> HTTP2Session.Offer {
        assertOwner(eventLoop.inEventLoop)
        let count: Int = min(bytesMax, loopQueuedBytes)
        if count == loopQueuedBytes, loopIsEnded {
            return HTTP2Session.Offer(count: count, isEnd: true, trailers: loopTrailers)
        }
        if count == 0 { loopIsDeferred = true }
        return HTTP2Session.Offer(count: count, isDeferred: count == 0)
    }

    /// Hands over the bytes that it has offered.
    func loopMove(_ count: Int, to output: inout HTTP2Output) {
        assertOwner(eventLoop.inEventLoop)
        let end: Int = output.count + count
        while output.count < end, let part = loopQueue.take(bytesMax: end - output.count) {
            output.write(part)
        }
        precondition(output.count == end, "a frame has the bytes that were offered for it")
        loopQueuedBytes -= count
        subtractBuffered(count)
        if !loopQueue.isEmpty { loopLastProgress = .now() }
    }

    /// Drops what waits to be sent.
    func loopDropQueue() -> Int {
        assertOwner(eventLoop.inEventLoop)
        let dropped = loopQueuedBytes
        loopQueue.removeAll()
        loopQueuedBytes = 0
        subtractBuffered(dropped)
        return dropped
    }
}
