import Basics
import Glibc
import KernelState
public import NIOCore
import NIOPosix

/// Copies TCP connections between loopback and the pod network.
///
/// NAT to or from 127.0.0.1 needs `route_localnet`, which would let pods reach every loopback
/// service of the host as soon as a guarding rule is missing. A relay opens exactly one port.
public enum TCPRelay {
    /// Each connection goes to the first target that accepts it.
    public static func listen(
        on address: AddressPort, targets: [AddressPort], group: any EventLoopGroup
    ) async throws -> any Channel {
        try await listen(on: address, group: group) { targets }
    }

    /// For targets that change. The one that accepted last is tried first, so that only a few
    /// connections wait for a silent one. With `sharesPort`, another relay of the same user may
    /// listen on the address meanwhile. `prepare` sees each client's channel before it is read.
    public static func listen(
        on address: AddressPort, sharesPort: Bool = false, group: any EventLoopGroup,
        prepare: (@Sendable (any Channel) -> Void)? = nil,
        targets: @escaping @Sendable () -> [AddressPort]
    ) async throws -> any Channel {
        let preferred: Locked<SocketAddress?> = Locked(nil)
        return try await ServerBootstrap(group: group)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(
                .socketOption(.init(rawValue: SO_REUSEPORT)), value: sharesPort ? 1 : 0
            )
            .serverChannelOption(.backlog, value: 1024)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.autoRead, value: false)
            .childChannelInitializer { client in
                var ordered: [AddressPort] = targets()
                let last: SocketAddress? = preferred.withLock { $0 }
                if let index = ordered.firstIndex(where: { (try? $0.socketAddress()) == last }) {
                    ordered.swapAt(0, index)
                }
                // The client's channel is not read before this has finished.
                return connect(ordered[...], on: client.eventLoop).flatMapThrowing { server in
                    preferred.withLock { $0 = server.remoteAddress }
                    for side in [client, server] { probeWhenIdle(side) }
                    try server.pipeline.syncOperations.addHandler(RelayHandler(peer: client))
                    try client.pipeline.syncOperations.addHandler(RelayHandler(peer: server))
                    prepare?(client)
                }
            }
            .bind(to: address.socketAddress()).get()
    }

    /// The relay answers each side's keep-alive probes itself, so it has to find a dead peer: in
    /// 25 seconds. The error closes the other side.
    private static func probeWhenIdle(_ channel: any Channel) {
        let options: (any NIOSynchronousChannelOptions)? = channel.syncOptions
        try? options?.setOption(.socketOption(.so_keepalive), value: 1)
        for (name, value) in [(TCP_KEEPIDLE, 10), (TCP_KEEPINTVL, 5), (TCP_KEEPCNT, 3)] {
            try? options?.setOption(.tcpOption(.init(rawValue: name)), value: value)
        }
    }

    private static func connect(
        _ targets: ArraySlice<AddressPort>, on loop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        guard let target = try? targets.first?.socketAddress() else {
            return loop.makeFailedFuture(KernelError("no target accepts connections"))
        }
        return ClientBootstrap(group: loop)
            .connectTimeout(.seconds(3))
            .channelOption(.allowRemoteHalfClosure, value: true)
            .channelOption(.autoRead, value: false)
            .connect(to: target)
            .flatMapError { _ in connect(targets.dropFirst(), on: loop) }
    }
}

/// One side of a relayed connection. It reads again only after its peer has sent the last batch.
private final class RelayHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private var peer: (any Channel)?
    private var lastWrite: EventLoopFuture<Void>?

    init(peer: any Channel) { self.peer = peer }

    func channelActive(context: ChannelHandlerContext) {
        guard let peer, peer.isActive else { return }
        context.read()
        peer.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        lastWrite = peer?.write(unwrapInboundIn(data))
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        let channel: any Channel = context.channel
        afterWrites { _ in channel.read() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event as? ChannelEvent == .inputClosed else { return }
        afterWrites { $0.close(mode: .output, promise: nil) }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        afterWrites { $0.close(promise: nil) }
        peer = nil
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }

    private func afterWrites(_ action: @escaping @Sendable (any Channel) -> Void) {
        guard let peer else { return }
        peer.flush()
        guard let lastWrite else { return action(peer) }
        lastWrite.whenComplete { _ in action(peer) }
    }
}

extension AddressPort {
    func socketAddress() throws -> SocketAddress {
        try SocketAddress(ipAddress: address.description, port: Int(port))
    }
}
