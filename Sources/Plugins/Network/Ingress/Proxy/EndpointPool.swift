import AddressRecords
import Basics
import Glibc
import HTTP
import IngressRoutes
import NIOCore
import NIOPosix

/// The connections of one event loop to one endpoint.
final class EndpointPool: @unchecked Sendable {
    // Sendable because it is used on the worker's event loop only.
    private static let idleMax = 512
    /// By ALPN name. Like ingress-nginx, the proxy does not verify a backend's certificate.
    private static let tlsClients: [String: Result<ClientTLS, any Error>] =
        ["http/1.1", "h2"].reduce(into: [:]) { clients, name in
            clients[name] = Result {
                try ClientTLS(
                    trust: .anyServer, applicationProtocols: [name], allowsOldVersions: true)
            }
        }

    let endpoint: Endpoint
    let worker: Worker
    /// Most recently used last.
    private var idle: [HTTP1Upstream] = []
    private var multiplexed: [HTTPClientConnection] = []
    /// Exchanges that wait for the one HTTP/2 connection being dialled.
    private var waiting: [Exchange] = []
    private var dialling: [ObjectIdentifier: any Channel] = [:]
    private var openChannels = 0
    private var penaltySeconds = 0
    private var http2IdleSeconds = 0
    /// For an endpoint with an identity that is not verified.
    private var ownClient: ClientTLS?

    init(_ endpoint: Endpoint, worker: Worker) {
        self.endpoint = endpoint
        self.worker = worker
    }

    var isPenalized: Bool { penaltySeconds > 0 }
    var isDialling: Bool { !dialling.isEmpty }
    var isUnused: Bool { openChannels == 0 && !isPenalized }

    func tick() {
        assertOwner(worker.loop.inEventLoop)
        if isPenalized { penaltySeconds -= 1 }
        http2IdleSeconds += 1
        if http2IdleSeconds > Timeouts.idleHTTP2Backend { closeHTTP2() }
    }

    func connectHTTP1(_ exchange: Exchange, mayReuse: Bool) {
        assertOwner(worker.loop.inEventLoop)
        if mayReuse, let connection = idle.popLast() { return exchange.connected(connection) }
        dial(seconds: exchange.policy?.connectSeconds) { result in
            do {
                let connection = HTTP1Upstream(pool: self)
                try result.get().pipeline.syncOperations.addHandler(connection)
                if exchange.isOver { connection.close() } else { exchange.connected(connection) }
            } catch {
                exchange.connectFailed(error)
            }
        }
    }

    func release(_ connection: HTTP1Upstream) {
        assertOwner(worker.loop.inEventLoop)
        guard idle.count < Self.idleMax, !worker.isDraining else { return connection.close() }
        idle.append(connection)
    }

    func forget(_ connection: HTTP1Upstream) {
        assertOwner(worker.loop.inEventLoop)
        idle.removeAll { $0 === connection }
    }

    func connectHTTP2(_ exchange: Exchange) {
        assertOwner(worker.loop.inEventLoop)
        http2IdleSeconds = 0
        multiplexed.removeAll { connection in
            if !connection.takesRequests { connection.closeWhenIdle() }
            return !connection.takesRequests
        }
        if let connection = multiplexed.first(where: { !$0.isFull }) {
            return exchange.connected(HTTP2Upstream(connection, isReused: true))
        }
        waiting.append(exchange)
        if waiting.count == 1 { dial(seconds: exchange.policy?.connectSeconds, dialledHTTP2) }
    }

    private func dialledHTTP2(_ result: Result<any Channel, any Error>) {
        assertOwner(worker.loop.inEventLoop)
        let exchanges = waiting
        waiting = []
        do {
            let connection = try HTTPClientConnection(
                channel: result.get(), authority: "HTTP/2", limits: .backends)
            multiplexed.append(connection)
            for exchange in exchanges where !exchange.isOver {
                if connection.takesRequests, connection.isFull {
                    connectHTTP2(exchange)
                } else {
                    exchange.connected(HTTP2Upstream(connection, isReused: false))
                }
            }
        } catch {
            for exchange in exchanges { exchange.connectFailed(error) }
        }
    }

    /// Open streams continue.
    func closeHTTP2() {
        assertOwner(worker.loop.inEventLoop)
        for connection in multiplexed { connection.closeWhenIdle() }
        multiplexed = []
    }

    /// The waiting requests move to other endpoints.
    func cancelDialling() {
        for channel in Array(dialling.values) { channel.close(promise: nil) }
    }

    /// Opens a UDP socket that only the endpoint can send to, and that the caller owns.
    func dialDatagrams(_ handler: any ChannelHandler) throws -> EventLoopFuture<any Channel> {
        assertOwner(worker.loop.inEventLoop)
        let address: SocketAddress = try socketAddress()
        let bound = NIOLoopBound(handler, eventLoop: worker.loop)
        openChannels += 1
        let connected: EventLoopFuture<any Channel> = DatagramBootstrap(group: worker.loop)
            .channelOption(.hopLimit(to: address), value: IngressIdentity.hopLimit)
            .channelOption(.recvAllocator, value: DatagramRelay.allocator)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(bound.value)
                }
            }
            .connect(to: address)
        connected.flatMap { $0.closeFuture }.whenComplete { _ in self.openChannels -= 1 }
        return connected
    }

    private func socketAddress() throws -> SocketAddress {
        try SocketAddress(
            packedIPAddress: ByteBuffer(bytes: endpoint.address.bytes), port: Int(endpoint.port))
    }

    private func addTLS(to channel: any Channel) throws {
        guard let name = endpoint.tlsProtocol else { return }
        if let verification = endpoint.verification {
            return try verification.addTLS(to: channel, protocol: name, as: endpoint.identity)
        }
        if let identity = endpoint.identity, ownClient == nil {
            ownClient = try ClientTLS(
                trust: .anyServer, identity: identity.pair, applicationProtocols: [name],
                allowsOldVersions: true)
        }
        try (ownClient ?? Self.tlsClients[name]?.get())?.add(
            to: channel, serverName: endpoint.serverName)
    }

    /// Opens a connection that the caller owns. Nil waits for the usual time.
    func dial(
        seconds: Int?, _ done: @escaping (Result<any Channel, any Error>) -> Void
    ) {
        assertOwner(worker.loop.inEventLoop)
        let address: SocketAddress
        do { address = try socketAddress() } catch {
            return done(.failure(error))
        }
        openChannels += 1
        let connected = ClientBootstrap(group: worker.loop)
            .channelOption(.hopLimit(to: address), value: IngressIdentity.hopLimit)
            .connectTimeout(
                .seconds(seconds.map(Int64.init) ?? Timeouts.connect)
            )
            .channelOption(.recvAllocator, value: AdaptiveRecvByteBufferAllocator.ingress)
            // Further reads would not wait for the client, and each would keep a buffer.
            .channelOption(.maxMessagesPerRead, value: 1)
            // A backend whose host is gone sends no reset. Probes find that out in 25 seconds.
            .channelOption(.socketOption(.so_keepalive), value: 1)
            .channelOption(.tcpOption(.init(rawValue: TCP_KEEPIDLE)), value: 10)
            .channelOption(.tcpOption(.init(rawValue: TCP_KEEPINTVL)), value: 5)
            .channelOption(.tcpOption(.init(rawValue: TCP_KEEPCNT)), value: 3)
            .channelInitializer { channel in
                let id = ObjectIdentifier(channel)
                self.dialling[id] = channel
                channel.closeFuture.whenComplete { _ in self.dialling[id] = nil }
                return channel.eventLoop.makeCompletedFuture { try self.addTLS(to: channel) }
            }
            .connect(to: address)
        connected.flatMap { $0.closeFuture }.whenComplete { _ in self.openChannels -= 1 }
        let verified: EventLoopFuture<any Channel> =
            endpoint.verification.map { check in connected.flatMap { check.check($0) } }
            ?? connected
        verified.assumeIsolated().whenComplete { result in
            let channel = try? result.get()
            if let channel { self.dialling[ObjectIdentifier(channel)] = nil }
            self.penaltySeconds = channel == nil ? Timeouts.penalty : 0
            if case .failure(ChannelError.ioOnClosedChannel) = result {
                return done(.failure(HTTPError(.cancelled, "endpoint removed while connecting")))
            }
            done(result)
        }
    }
}
