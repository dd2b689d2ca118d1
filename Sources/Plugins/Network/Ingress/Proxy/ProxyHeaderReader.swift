import Logging
import NIOCore

/// Reads the PROXY header of a load balancer's connection, and then leaves the pipeline.
final class ProxyHeaderReader: ChannelInboundHandler, RemovableChannelHandler, Supervised {
    typealias InboundIn = ByteBuffer

    private let worker: Worker
    /// Adds the handlers that get the rest of the connection.
    private let serve: (ProxyHeader) throws -> Void
    private var context: ChannelHandlerContext?
    private var input: ByteBuffer = ByteBuffer()
    private var seconds: Int = 0

    init(worker: Worker, serve: @escaping (ProxyHeader) throws -> Void) {
        self.worker = worker
        self.serve = serve
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        worker.add(self)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        worker.remove(self)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        input.writeImmutableBuffer(Self.unwrapInboundIn(data))
        do {
            guard let header = try ProxyHeader.take(from: &input) else { return }
            try serve(header)
        } catch {
            let peer: String = context.remoteAddress?.ipAddress ?? "a trusted proxy"
            let isMalformed: Bool = error is ProxyHeader.Malformed
            worker.log.warning("\(peer): \(isMalformed ? "no valid PROXY header" : "\(error)")")
            return close()
        }
        if input.readableBytes > 0 { context.fireChannelRead(NIOAny(input)) }
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { close() }

    func tick() {
        seconds += 1
        if seconds > Timeouts.head { close() }
    }

    /// The worker counts its connection among the arrivals.
    func list(_ holdings: inout [Holding]) {}

    func drain() { close() }
    func close() { context?.close(promise: nil) }
}
