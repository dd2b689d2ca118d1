import Basics
import NIOCore

/// The largest request that is read, by either transport.
let requestBytesMax: Int = 2048

/// When NIO has read one datagram, answers it and those behind it as a batch. Replies that are not
/// known or cannot be sent at once go through NIO, and are dropped while its buffer is full.
final class UDPHandler: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    typealias OutboundOut = AddressedEnvelope<ByteBuffer>

    private let service: DNSService
    private let socket: CInt
    private let batch: DatagramBatch = DatagramBatch()

    init(_ service: DNSService, for channel: any Channel) throws {
        let found: CInt? = try channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(
            of: CInt.self, { $0 })
        guard let found else { throw ChannelError.operationUnsupported }
        (self.service, socket) = (service, found)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        batch.receive(after: unwrapInboundIn(data), from: socket)
        for index in 0..<batch.requestCount { answer(index, context) }
        // After a close, the socket's number may belong to another.
        guard context.channel.isActive else { return }
        for envelope in batch.sendReplies(to: socket) { send(envelope, context) }
    }

    private func answer(_ index: Int, _ context: ChannelHandlerContext) {
        let request: Bytes = batch.request(index)
        let address: IPAddress? = batch.clientIPv4(index)
        let step: Resolver.Step = service.respond(to: request, isTCP: false)
        if case .reply(let reply) = step {
            note(reply, to: address)
            return batch.answer(index, with: reply)
        }
        let client: SocketAddress = batch.client(index)
        service.complete(step, of: request, isTCP: false) { reply in
            guard let reply else { return }
            self.note(reply, to: address)
            self.send(OutboundOut(remoteAddress: client, data: ByteBuffer(bytes: reply)), context)
        }
    }

    private func note(_ reply: Bytes, to address: IPAddress?) {
        if let address { service.failed.note(reply, to: address, now: .now()) }
    }

    private func send(_ envelope: OutboundOut, _ context: ChannelHandlerContext) {
        guard context.channel.isWritable else { return }
        context.writeAndFlush(wrapOutboundOut(envelope), promise: nil)
    }
}

/// Answers the requests of one connection, in the order in which the answers become known.
final class TCPHandler: ChannelDuplexHandler {
    typealias InboundIn = Bytes
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private static let connectionsMax: Int = 1024
    /// Reading pauses while this many replies are unknown or unsent.
    private static let pendingMax: Int = 16

    private let service: DNSService
    private var pending: Int = 0
    private var isPaused: Bool = false
    private var hasInputEnded: Bool = false

    init(_ service: DNSService) { self.service = service }

    func handlerAdded(context: ChannelHandlerContext) { service.connectionCount += 1 }

    func handlerRemoved(context: ChannelHandlerContext) { service.connectionCount -= 1 }

    func channelActive(context: ChannelHandlerContext) {
        if service.connectionCount > Self.connectionsMax { context.close(promise: nil) }
    }

    func read(context: ChannelHandlerContext) {
        isPaused = pending >= Self.pendingMax
        if !isPaused { context.read() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let request: Bytes = unwrapInboundIn(data)
        guard request.count <= requestBytesMax else { return context.close(promise: nil) }
        pending += 1
        let step: Resolver.Step = service.respond(to: request, isTCP: true)
        service.complete(step, of: request, isTCP: true) { reply in
            guard let reply else { return context.close(promise: nil) }
            context.writeAndFlush(Self.wrapOutboundOut(DNSFraming.frame(reply)))
                .assumeIsolated().whenSuccess { self.didSend(context) }
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed { hasInputEnded = true }
        if event is IdleStateHandler.IdleStateEvent || (hasInputEnded && pending == 0) {
            context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }

    private func didSend(_ context: ChannelHandlerContext) {
        pending -= 1
        if hasInputEnded, pending == 0 { return context.close(promise: nil) }
        if isPaused { read(context: context) }
    }
}
