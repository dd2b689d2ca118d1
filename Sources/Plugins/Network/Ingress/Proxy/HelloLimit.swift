package import NIOCore

/// Stands ahead of a TLS handler until that has answered, and closes a client that sends more than
/// any ClientHello takes. While a handshake waits for its certificate, the TLS handler keeps all
/// that it gets.
package final class HelloLimit: ChannelDuplexHandler, RemovableChannelHandler {
    package typealias InboundIn = ByteBuffer
    package typealias OutboundIn = ByteBuffer

    package static let bytesMax: Int = 256 << 10

    private var received: Int = 0
    private var isAnswered: Bool = false

    package init() {}

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if !isAnswered { received += Self.unwrapInboundIn(data).readableBytes }
        guard received <= Self.bytesMax else { return context.close(promise: nil) }
        context.fireChannelRead(data)
    }

    package func write(
        context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?
    ) {
        if Self.unwrapOutboundIn(data).readableBytes > 0 { isAnswered = true }
        context.write(data, promise: promise)
    }

    /// Leaving any earlier would lose the flush of a `writeAndFlush`.
    package func flush(context: ChannelHandlerContext) {
        context.flush()
        guard isAnswered else { return }
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }
}
