public import Basics
public import ClusterView
import Glibc
public import Logging
public import NIOCore
import NIOPosix
public import NetworkBudget
package import NetworkFaults
public import PluginParameters

/// The cluster's DNS server, on UDP and TCP.
public struct DNSPlugin: Sendable {
    private let service: NIOLoopBound<DNSService>
    private let compiler: ZoneCompiler
    private let listeners: [any Channel]

    /// Binds the port. Requests are answered after the first call of `observe`, or at once from
    /// the `first` view. With `sharesPort`, another server of the same user may listen meanwhile;
    /// datagrams go to the later one.
    public static func start(
        address: IPAddress, port: Int, sharesPort: Bool = false, zone: ClusterZone,
        memory: SharedBudget,
        first: (view: ClusterView, changes: [Change])? = nil, loop: any EventLoop,
        upstreams: @escaping @Sendable () -> [DNSUpstream],
        log: Logger
    ) async throws -> DNSPlugin {
        let service: NIOLoopBound<DNSService> = try await loop.submit {
            let forwarder = Forwarder(loop: loop, upstreams: upstreams, log: log)
            return NIOLoopBound(
                DNSService(resolver: Resolver(zone: zone), forwarder: forwarder), eventLoop: loop)
        }.get()
        let compiler = ZoneCompiler(memory, domain: zone.domain)
        if let first {
            await DNSPlugin(service: service, compiler: compiler, listeners: []).observe(
                first.view, first.changes)
        }
        let local = try SocketAddress(ipAddress: address.description, port: port)
        let udp: any Channel = try await listenUDP(local, service)
        do {
            let tcp: any Channel = try await listenTCP(local, service, sharesPort: sharesPort)
            return DNSPlugin(service: service, compiler: compiler, listeners: [udp, tcp])
        } catch {
            // Beside a server on 0.0.0.0:53, only the UDP port can be bound.
            log.warning(
                "cluster DNS answers only by UDP: cannot listen on \(address):\(port): \(error)")
            return DNSPlugin(service: service, compiler: compiler, listeners: [udp])
        }
    }

    /// Takes the changes of a view of Services and EndpointSlices.
    public func observe(_ view: ClusterView, _ changes: [Change]) async {
        let updates: [String: [DNSRecord]] = compiler.updates(view, changes)
        try? await service.eventLoop.submit {
            for (key, records) in updates {
                service.value.resolver.replace(service: key, with: records)
            }
            service.value.isLoaded = true
        }.get()
    }

    /// See `Resolver.replace(hostsFile:)`.
    package func replace(hostsFile text: String) {
        service.eventLoop.execute { service.value.resolver.replace(hostsFile: text) }
    }

    /// See `Resolver.replace(custom:)`.
    package func replace(custom: [CustomNames]) {
        service.eventLoop.execute { service.value.resolver.replace(custom: custom) }
    }

    /// Keeps the lookups that fail on the board, until the server stops.
    package func postFailures(to board: FaultBoard) {
        let task: RepeatedTask = service.eventLoop.scheduleRepeatedTask(
            initialDelay: .seconds(3), delay: .seconds(3)
        ) { _ in
            board.set(service.value.failed.faults(now: .now()), from: "lookups")
        }
        listeners.first?.closeFuture.whenComplete { _ in task.cancel() }
    }

    package var udpAddress: SocketAddress? { listeners.first?.localAddress }

    /// Nil if only the UDP port could be bound.
    package var tcpListener: (any Channel)? { listeners.dropFirst().first }

    /// Closes the TCP port. Open connections and the UDP port are still served.
    public func stopAccepting() async {
        try? await tcpListener?.close()
    }

    public func stop() async {
        for listener in listeners { try? await listener.close() }
    }

    private static func listenUDP(
        _ address: SocketAddress, _ service: NIOLoopBound<DNSService>
    ) async throws -> any Channel {
        let buffers = FixedSizeRecvByteBufferAllocator(capacity: requestBytesMax)
        return try await DatagramBootstrap(group: service.eventLoop)
            .channelOption(.socketOption(.so_reuseaddr), value: 1)
            .channelOption(.socketOption(.so_rcvbuf), value: 1 << 20)
            .channelOption(.recvAllocator, value: buffers)
            .channelOption(.maxMessagesPerRead, value: 1)
            .channelOption(.writeBufferWaterMark, value: .init(low: 1 << 19, high: 1 << 20))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(
                        UDPHandler(service.value, for: channel))
                }
            }
            .bind(to: address).get()
    }

    private static func listenTCP(
        _ address: SocketAddress, _ service: NIOLoopBound<DNSService>, sharesPort: Bool
    ) async throws -> any Channel {
        try await ServerBootstrap(group: service.eventLoop)
            .serverChannelOption(
                .socketOption(.init(rawValue: SO_REUSEPORT)), value: sharesPort ? 1 : 0
            )
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            // Small reads bound the replies that one read can cause.
            .childChannelOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 512)
            )
            .childChannelOption(.maxMessagesPerRead, value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        IdleStateHandler(writeTimeout: .seconds(10)),
                        ByteToMessageHandler(DNSFraming()), TCPHandler(service.value))
                }
            }
            .bind(to: address).get()
    }
}
