import Basics
import NIOCore

/// The largest request that is read, by either transport.
let requestBytesMax: Int = 2048

/// Answers a batch of datagrams with one flush. Replies are dropped while the socket is full.
final class UDPHandler: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    typealias OutboundOut = AddressedEnvelope<ByteBuffer>

    private let service: DNSService

    init(_ service: DNSService) { self.service = service }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope: InboundIn = unwrapInboundIn(data)
        let client: SocketAddress = envelope.remoteAddress
        let request = Bytes(buffer: envelope.data)
        let step: Resolver.Step = service.respond(to: request, isTCP: false)
        if case .reply(let reply) = step { return write(reply, to: client, context) }
        service.complete(step, of: request, isTCP: false) { reply in
            guard let reply else { return }
            self.write(reply, to: client, context)
            context.flush()
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) { context.flush() }

    private func write(_ reply: Bytes, to client: SocketAddress, _ context: ChannelHandlerContext) {
        if case .v4(let peer) = client {
            // The address follows the family and the port. Its field belongs to a module of NIO's.
            let word: UInt32 = unsafe withUnsafeBytes(of: peer.address) {
                unsafe $0.load(fromByteOffset: 4, as: UInt32.self)
            }
            service.failed.note(reply, to: IPAddress(v4: UInt32(bigEndian: word)), now: .now())
        }
        guard context.channel.isWritable else { return }
        let envelope = OutboundOut(
            remoteAddress: client, data: ByteBuffer(bytes: reply))
        context.write(wrapOutboundOut(envelope), promise: nil)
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
