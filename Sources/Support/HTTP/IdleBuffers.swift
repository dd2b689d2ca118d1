import Glibc
package import NIOCore

/// Gives the pages of a TLS connection's buffers back to the kernel while it is idle.
///
/// NIOSSL keeps 48 KiB of buffers for as long as a connection lasts, and a server has thousands of
/// nodes that speak every ten seconds. One handler on each side of it passes on a copy of what it
/// emits and keeps the original. Nobody else has a use for those bytes, and NIOSSL cannot write
/// there without moving to new storage, so the pages can go. Each original is dropped before NIOSSL
/// needs it again, which saves that move. One event loop.
package final class IdleBuffers {
    /// Sent up the pipeline, for handlers that have buffers of their own.
    package struct Released: Sendable {}

    /// Long enough for a pod's start to pass as one burst.
    package static let delay: TimeAmount = .seconds(1)

    private var plaintext: ByteBuffer?
    private var ciphertext: ByteBuffer?
    private var timer: Scheduled<Void>?

    private init() {}

    /// The handlers to put into a pipeline in place of `tls`.
    package static func around(_ tls: any ChannelHandler) -> [any ChannelHandler] {
        let buffers = IdleBuffers()
        return [Below(buffers), tls, Above(buffers)]
    }

    /// Whatever lies wholly on pages of its own reads as zeros afterwards.
    static func discard(_ bytes: UnsafeRawBufferPointer) {
        guard let base = bytes.baseAddress else { return }
        let page = Int(getpagesize())
        let skipped: Int = (page - Int(bitPattern: base) % page) % page
        let count: Int = (bytes.count - skipped) / page * page
        guard count > 0 else { return }
        // If it fails, the pages merely stay.
        _ = unsafe madvise(UnsafeMutableRawPointer(mutating: base + skipped), count, MADV_DONTNEED)
    }

    private static func copy(_ buffer: ByteBuffer) -> NIOAny {
        unsafe NIOAny(buffer.withUnsafeReadableBytes { unsafe ByteBuffer(bytes: $0) })
    }

    private func releaseLater(_ context: ChannelHandlerContext) {
        guard timer == nil else { return }
        let channel: any Channel = context.channel
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.delay) {
            self.timer = nil
            unsafe self.plaintext?.withVeryUnsafeBytes(Self.discard)
            unsafe self.ciphertext?.withVeryUnsafeBytes(Self.discard)
            (self.plaintext, self.ciphertext) = (nil, nil)
            channel.pipeline.fireUserInboundEventTriggered(Released())
        }
    }

    private final class Below: ChannelDuplexHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundIn = ByteBuffer

        private let buffers: IdleBuffers

        init(_ buffers: IdleBuffers) { self.buffers = buffers }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            buffers.plaintext = nil
            context.fireChannelRead(data)
        }

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            let buffer: ByteBuffer = unwrapOutboundIn(data)
            // To complete a promise, NIOSSL also writes empty buffers that are not its own.
            if buffer.readableBytes > 0 {
                buffers.ciphertext = buffer
                buffers.releaseLater(context)
            }
            context.write(IdleBuffers.copy(buffer), promise: promise)
        }

        func handlerRemoved(context: ChannelHandlerContext) { buffers.timer?.cancel() }
    }

    private final class Above: ChannelDuplexHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundIn = ByteBuffer

        private let buffers: IdleBuffers

        init(_ buffers: IdleBuffers) { self.buffers = buffers }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let buffer: ByteBuffer = unwrapInboundIn(data)
            buffers.plaintext = buffer
            buffers.releaseLater(context)
            context.fireChannelRead(IdleBuffers.copy(buffer))
        }

        func flush(context: ChannelHandlerContext) {
            buffers.ciphertext = nil
            context.flush()
        }
    }
}
