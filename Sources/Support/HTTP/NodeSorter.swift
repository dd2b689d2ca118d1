import Glibc
import NIOCore
import NIOPosix
import NIOSSL

/// Stands before TLS on an API port, and moves the connections of nodes to event loops of their
/// own, so that users' requests never wait behind thousands of handshakes, heartbeats or statuses.
///
/// A channel cannot change its event loop, so the socket gets a new channel before the handshake.
/// What the client's first bytes claim decides only where it is served, never what it may do.
final class NodeSorter: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    /// A name that nodes offer in ALPN beside `h2`, and that no server selects.
    static let nodeProtocol: String = "martlet-node/1"
    /// A node's messages are small, and its connection keeps the buffers that it once needed.
    static let bufferBytes: Int = 2048

    private let server: HTTPServerCore
    private let group: any EventLoopGroup
    private let tls: @Sendable () -> TLSEndpoint

    init(
        _ server: HTTPServerCore, _ group: any EventLoopGroup,
        tls: @escaping @Sendable () -> TLSEndpoint
    ) {
        self.server = server
        self.group = group
        self.tls = tls
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let hello: ByteBuffer = unwrapInboundIn(data)
        let pipeline = context.pipeline.syncOperations
        let isTunnel: Bool = Self.offers(ProtocolSelector.tunnelProtocol, hello)
        if isTunnel || Self.offers(Self.nodeProtocol, hello),
            let copy: CInt = try? pipeline.withUnsafeTransportIfAvailable(
                of: CInt.self, { fcntl($0, F_DUPFD_CLOEXEC, 0) }), copy >= 0
        {
            let closed: EventLoopFuture<Void> = adopt(copy, after: hello, isTunnel: isTunnel)
            context.channel.parent?.pipeline.fireUserInboundEventTriggered(
                AcceptLimiter.Moved(closed: closed))
            return context.close(promise: nil)
        }
        do {
            try pipeline.addHandler(tls().accepting(), position: .after(self))
        } catch {
            return context.fireErrorCaught(error)
        }
        context.fireChannelRead(data)
        pipeline.removeHandler(context: context, promise: nil)
    }

    private static func offers(_ name: String, _ hello: ByteBuffer) -> Bool {
        let wanted: [UInt8] = [UInt8(name.utf8.count)] + name.utf8
        let bytes: [UInt8] = Array(buffer: hello)
        // The standard library's search is not specialized, and costs as much as the handshake.
        return bytes.indices.contains {
            bytes[$0] == wanted[0] && bytes[$0...].starts(with: wanted)
        }
    }

    /// Serves the socket on one of the nodes' loops. The result completes when it has closed.
    private func adopt(_ socket: CInt, after hello: ByteBuffer, isTunnel: Bool)
        -> EventLoopFuture<Void>
    {
        var bootstrap = ClientBootstrap(group: group)
            .channelOption(.writeBufferWaterMark, value: .init(low: 64 * 1024, high: 256 * 1024))
            .channelInitializer { [server, tls] channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        Replay(hello), tls().accepting(),
                        ProtocolSelector(server, isTLS: true, isFromNode: true))
                }
            }
        if !isTunnel {
            bootstrap = bootstrap.channelOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: Self.bufferBytes))
        }
        return bootstrap.withConnectedSocket(socket).flatMap(\.closeFuture)
    }
}

/// Delivers bytes that an earlier channel read from the same socket.
private final class Replay: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private let bytes: ByteBuffer

    init(_ bytes: ByteBuffer) { self.bytes = bytes }

    func channelActive(context: ChannelHandlerContext) {
        context.fireChannelActive()
        context.fireChannelRead(NIOAny(bytes))
        context.fireChannelReadComplete()
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }
}
