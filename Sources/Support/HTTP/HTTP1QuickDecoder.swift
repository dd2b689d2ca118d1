import NIOCore

/// Hands common requests straight to `HTTP1Handler`, one at a time. At the first other request it
/// puts NIO's codec in its place for the rest of the connection.
final class HTTP1QuickDecoder: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private let handler: HTTP1Handler
    private var context: ChannelHandlerContext?
    private var reader = HTTP1HeadReader()
    /// Nil if there is none, so that TLS can use its buffer again.
    private var unread: ByteBuffer?
    private var bodyBytesLeft: Int = 0
    private var isDecoding: Bool = false

    init(_ handler: HTTP1Handler) {
        self.handler = handler
    }

    /// Whether a request waits for the end of the one before it.
    var hasBacklog: Bool { unread != nil }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        handler.quickDecoder = self
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        handler.quickDecoder = nil
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard handler.quickDecoder != nil else { return context.fireChannelRead(data) }
        unread.setOrWriteImmutableBuffer(unwrapInboundIn(data))
        decode()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        decode()
        context.fireChannelWritabilityChanged()
    }

    /// Passes on as much as the handler takes.
    func decode() {
        guard !isDecoding, let context else { return }
        isDecoding = true
        while var bytes: ByteBuffer = unread.take(), bytes.readableBytes > 0, !handler.isClosed {
            if bodyBytesLeft > 0 {
                let part: ByteBuffer = bytes.readSlice(length: bodyBytesLeft) ?? take(&bytes)
                bodyBytesLeft -= part.readableBytes
                keep(bytes)
                handler.receive(part)
            } else if !handler.isIdle || !context.channel.isWritable {
                keep(bytes)
                break
            } else if let head = unsafe bytes.withUnsafeReadableBytes({ unsafe reader.read($0) }) {
                bytes.moveReaderIndex(forwardBy: head.bytes)
                bodyBytesLeft = head.bodyBytes
                keep(bytes)
                handler.begin(
                    head.request, isKeptAlive: true, body: head.bodyBytes > 0 ? .coming : .absent)
            } else {
                return giveUp(bytes, context)
            }
            if bodyBytesLeft == 0 { handler.receiveEnd() }
        }
        isDecoding = false
        handler.resumeReading()
    }

    private func take(_ bytes: inout ByteBuffer) -> ByteBuffer {
        defer { bytes.moveReaderIndex(to: bytes.writerIndex) }
        return bytes.slice()
    }

    private func keep(_ bytes: ByteBuffer) {
        if bytes.readableBytes > 0 { unread = bytes }
    }

    private func giveUp(_ bytes: ByteBuffer, _ context: ChannelHandlerContext) {
        let pipeline: ChannelPipeline.SynchronousOperations = context.pipeline.syncOperations
        do {
            try handler.addCodec(to: pipeline, at: .after(self))
        } catch {
            return handler.close()
        }
        handler.quickDecoder = nil
        context.fireChannelRead(NIOAny(bytes))
        context.fireChannelReadComplete()
        handler.resumeReading()
        pipeline.removeHandler(context: context, promise: nil)
    }
}
