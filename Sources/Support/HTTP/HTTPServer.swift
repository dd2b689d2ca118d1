public import Basics
public import Logging
public import NIOCore
import NIOPosix
import NIOSSL

/// One port that speaks HTTP/2 and HTTP/1.1, on TLS by ALPN, on plaintext by the first bytes.
public final class HTTPServer: Sendable {
    /// Gets the connection over which the listener asks the agent that dialled in.
    public typealias OnTunnel = @Sendable (PeerIdentity, HTTPClientConnection) -> Void

    private let core: HTTPServerCore
    private let listener: any Channel

    private init(_ core: HTTPServerCore, _ listener: any Channel) {
        self.core = core
        self.listener = listener
        port = listener.localAddress?.port ?? 0
    }

    /// Binds and serves. With `onTunnel`, the port also takes reverse tunnels from peers that
    /// show a certificate. `log` gets one line for each connection that is not HTTP.
    /// With `unixPath` it listens there instead, replacing a stale socket. With TLS and
    /// `nodeGroup`, tunnels and the connections of nodes are served by that group instead.
    public static func start(
        host: String, port: Int, unixPath: String? = nil, tls: TLSServerOptions? = nil,
        group: any EventLoopGroup, nodeGroup: (any EventLoopGroup)? = nil,
        limits: HTTPLimits = HTTPLimits(), handler: any HTTPHandler, onTunnel: OnTunnel? = nil,
        log: Logger = .silent
    ) async throws(HTTPError) -> HTTPServer {
        var tls = tls
        if onTunnel != nil { tls?.applicationProtocols.append(ProtocolSelector.tunnelProtocol) }
        let tlsContext = try tls?.contexts()
        let core = HTTPServerCore(
            handler: handler, onTunnel: onTunnel, limits: limits,
            groups: [group, nodeGroup ?? group], log: log)
        var bootstrap = ServerBootstrap(group: group)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(
                        AcceptLimiter(connectionsMax: limits.connectionsMax, log: core.log))
                }
            }
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            .childChannelOption(
                .writeBufferWaterMark, value: .init(low: 64 * 1024, high: 256 * 1024)
            )
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    if let tlsContext, let nodeGroup {
                        try pipeline.addHandler(NodeSorter(core, nodeGroup, tls: tlsContext))
                    } else if let tlsContext {
                        try pipeline.addHandler(tlsContext().accepting())
                    }
                    try pipeline.addHandler(ProtocolSelector(core, isTLS: tlsContext != nil))
                }
            }
        do {
            if let unixPath {
                let bound = bootstrap.bind(
                    unixDomainSocketPath: unixPath, cleanupExistingSocketFile: true)
                return HTTPServer(core, try await bound.get())
            }
            bootstrap = bootstrap.childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            return HTTPServer(core, try await bootstrap.bind(host: host, port: port).get())
        } catch {
            throw HTTPError(.connect, "cannot listen on \(unixPath ?? "\(host):\(port)"): \(error)")
        }
    }

    /// The port bound: the one asked for, or what the kernel chose for 0.
    public let port: Int

    /// Accepts no more, lets open requests end for `drainSeconds`, closes the rest.
    public func stop() async {
        try? await listener.close().get()
        await core.drain()
    }
}
