import HTTP
import IngressRoutes
import NIOCore

/// What HTTP/1 connections to clients and to backends share: reading only when there is room,
/// framing a body, joining small writes, and closing without losing output.
class HTTP1Connection: ChannelDuplexHandler, RemovableChannelHandler, Supervised {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    /// Larger pieces are written without a copy.
    private static let joinedBytesMax = 4096

    final let worker: Worker
    final var exchange: Exchange?
    final var reader = MessageReader()
    final var output = ByteBuffer()
    /// Of its latest route.
    final var namespace: String = ""
    final var sendsChunks = false
    /// Nil once closed.
    final private(set) var context: ChannelHandlerContext?
    final private(set) var isWritable = true
    final private(set) var isClosing = false
    private var fixedBytes: Int = 0
    /// The size of the socket's buffer, which it keeps between reads.
    private var readBufferBytes: Int = 0
    private var needsFlush = false
    private var isFlushQueued: Bool = false
    /// Whether the worker will call `flushQueued`.
    private var isListed: Bool = false
    private lazy var socket: PlainSocket? = context.flatMap { PlainSocket($0.channel) }
    /// False only if the channel has no unsent bytes.
    private var mayHaveBacklog: Bool = false
    private var isReadHeld = false
    private var blockedSeconds = 0

    init(worker: Worker) { self.worker = worker }

    // MARK: For subclasses

    var wantsInput: Bool { true }
    func processInput() {}
    func becameWritable() {}
    func received(event: Any) {}
    /// Called once. A clean close is the peer's orderly end of the stream.
    func closed(isClean: Bool) {}

    func drain() { if exchange == nil { closeAfterOutput() } }

    func tick() {
        blockedSeconds = isWritable && !isClosing ? 0 : blockedSeconds + 1
        if blockedSeconds > Timeouts.write { close() }
    }

    func list(_ holdings: inout [Holding]) {
        holdings.append(
            Holding(
                namespace: exchange?.namespace ?? namespace,
                bytes: heldBytes + (exchange?.heldBytes ?? 0)
            ) {
                let channel: (any Channel)? = self.context?.channel
                self.detach(isClean: false)
                channel?.drop()
            })
    }

    /// The memory of the connection, without its exchange.
    final var heldBytes: Int {
        let input: Int = readBufferBytes + (reader.input?.storageCapacity ?? 0)
        return fixedBytes + input + output.storageCapacity + (context?.channel.unsentBytes ?? 0)
    }

    // MARK: The channel

    final func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        fixedBytes = context.channel.fixedBytes
        worker.noteIntake(fixedBytes)
        worker.arrivals[ObjectIdentifier(context.channel)] = nil
        worker.add(self)
    }

    final func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isClosing else { return }
        let bytes: ByteBuffer = Self.unwrapInboundIn(data)
        readBufferBytes = bytes.storageCapacity
        worker.noteIntake(bytes.readableBytes)
        reader.append(bytes)
        processInput()
    }

    /// Asking for more here spares NIO's own request its way through the whole pipeline.
    final func channelReadComplete(context: ChannelHandlerContext) {
        if wantsInput { context.read() }
    }

    final func read(context: ChannelHandlerContext) {
        if isClosing || wantsInput { context.read() } else { isReadHeld = true }
    }

    final func resumeReading() {
        guard isReadHeld, isClosing || wantsInput else { return }
        isReadHeld = false
        context?.read()
    }

    final func channelWritabilityChanged(context: ChannelHandlerContext) {
        isWritable = context.channel.isWritable
        guard isWritable else { return }
        blockedSeconds = 0
        // This can be the middle of a flush, where a new request must not begin.
        context.eventLoop.assumeIsolated().execute { self.becameWritable() }
    }

    final func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        received(event: event)
        context.fireUserInboundEventTriggered(event)
    }

    final func channelInactive(context: ChannelHandlerContext) { detach(isClean: true) }
    final func handlerRemoved(context: ChannelHandlerContext) { detach(isClean: false) }
    final func errorCaught(context: ChannelHandlerContext, error: any Error) { close() }

    // MARK: Sending

    final func sendBody(_ bytes: ByteBuffer) {
        guard bytes.readableBytes > 0 else { return }
        if sendsChunks { output.writeString(String(bytes.readableBytes, radix: 16) + "\r\n") }
        if output.readableBytes + bytes.readableBytes > Self.joinedBytesMax { writeOutput() }
        if bytes.readableBytes > Self.joinedBytesMax {
            needsFlush = true
            context?.write(NIOAny(bytes), promise: nil)
        } else {
            output.writeImmutableBuffer(bytes)
        }
        if sendsChunks { output.writeStaticString("\r\n") }
    }

    final func endBody(trailers: HTTPHeaders) {
        guard sendsChunks else { return }
        sendsChunks = false
        output.writeStaticString("0\r\n")
        output.writeFields(trailers)
        output.writeStaticString("\r\n")
    }

    private func writeOutput() {
        guard output.readableBytes > 0 else { return }
        needsFlush = true
        let bytes = output
        output.moveReaderIndex(to: bytes.writerIndex)
        context?.write(NIOAny(bytes), promise: nil)
        if bytes.writerIndex > Self.joinedBytesMax { output = ByteBuffer() }
    }

    /// A small message waits until the event loop has read its other ready sockets.
    /// A peer that gets many is then woken once, and does not interrupt the proxy for each.
    final func flush() {
        guard !needsFlush, output.readableBytes <= Self.joinedBytesMax else { return flushNow() }
        guard output.readableBytes > 0 else { return }
        isFlushQueued = true
        guard !isListed else { return }
        isListed = true
        worker.flushAfterReads(self)
    }

    /// Offers the batch what `flush` has left waiting. After true, `noteSent` must come next.
    final func addOutput(to batch: SendBatch) -> Bool {
        mayBypassChannel() && socket?.add(output, to: batch) == true
    }

    final func noteSent(_ count: Int) {
        guard count == output.readableBytes else { return output.moveReaderIndex(forwardBy: count) }
        isFlushQueued = false
        output.clear()
    }

    /// Sends what `flush` has left waiting, and no batch has sent.
    final func flushQueued() {
        isListed = false
        guard isFlushQueued else { return }
        if mayBypassChannel(), let socket {
            socket.send(&output)
            if output.readableBytes == 0 { output.clear() }
        }
        flushNow()
    }

    /// Whether output waits, and the channel holds no bytes that have to leave before it.
    private func mayBypassChannel() -> Bool {
        guard isFlushQueued, !needsFlush, !isClosing else { return false }
        if mayHaveBacklog, socket != nil { mayHaveBacklog = context?.channel.unsentBytes != 0 }
        return !mayHaveBacklog
    }

    final func flushNow() {
        isFlushQueued = false
        writeOutput()
        guard needsFlush else { return }
        needsFlush = false
        mayHaveBacklog = true
        context?.flush()
        // Keeps the memory if the socket took everything.
        if output.readableBytes == 0 { output.clear() }
    }

    // MARK: Closing

    /// - Parameter lingers: the peer may still be sending. Closing at once would reset the
    ///   connection, and the peer could lose the response.
    final func closeAfterOutput(lingers: Bool = false) {
        guard !isClosing else { return }
        isClosing = true
        writeOutput()
        resumeReading()
        context?.writeAndFlush(NIOAny(ByteBuffer())).assumeIsolated().whenComplete { _ in
            guard lingers else { return self.close() }
            self.blockedSeconds = Timeouts.write - Timeouts.linger
            self.context?.close(mode: .output, promise: nil)
        }
    }

    final func close() {
        if isFlushQueued { flushNow() }
        let context = context
        detach(isClean: false)
        context?.close(promise: nil)
    }

    private func detach(isClean: Bool) {
        guard context != nil else { return }
        context = nil
        socket = nil
        isClosing = true
        closed(isClean: isClean)
        worker.remove(self)
    }
}
