import IngressRoutes
import NIOCore

/// The socket of a UDP listener. Each client address is one flow, which has a socket of its own to
/// one endpoint.
final class DatagramRelay: ChannelInboundHandler, Supervised {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    /// Holds any datagram.
    static let allocator: FixedSizeRecvByteBufferAllocator = .init(capacity: 65_536)

    private static let flowsMax: Int = 2_048
    /// For all listeners of a worker.
    private static let workerFlowsMax: Int = 16_384

    private let socket: ListenerSocket
    private let worker: Worker
    private var channel: (any Channel)?
    private var flows: [SocketAddress: DatagramFlow] = [:]
    /// Counts datagrams, and so orders the flows by their last use.
    private var clock: UInt64 = 0

    init(_ socket: ListenerSocket, worker: Worker) {
        self.socket = socket
        self.worker = worker
    }

    func handlerAdded(context: ChannelHandlerContext) {
        channel = context.channel
        worker.add(self)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        channel = nil
        for flow in Array(flows.values) { end(flow) }
        worker.remove(self)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let datagram: AddressedEnvelope<ByteBuffer> = Self.unwrapInboundIn(data)
        guard let flow = flows[datagram.remoteAddress] ?? open(for: datagram.remoteAddress) else {
            return
        }
        touch(flow)
        flow.send(ByteBuffer(bytes: datagram.data.readableBytesView))
    }

    /// An error concerns one datagram, and the socket stays usable.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {}

    /// A flow also ends when its route no longer leads to its backend.
    func tick() {
        guard !flows.isEmpty else { return }
        let targets: [CompiledRoute.Target] = rule?.compiled.targets ?? []
        let backends: Set<Int> = Set(targets.compactMap(\.backend.id))
        let lost: Set<Endpoint> = Set(flows.values.map(\.endpoint)).filter(worker.hasLost)
        for flow in Array(flows.values) {
            flow.idleSeconds += 1
            if flow.idleSeconds > Timeouts.flow || !backends.contains(flow.backend)
                || lost.contains(flow.endpoint)
            {
                end(flow)
            }
        }
    }

    func list(_ holdings: inout [Holding]) {
        guard let namespace = rule?.namespace else { return }
        holdings += flows.values.map { flow in
            Holding(namespace: namespace, bytes: Holding.flowBytes) { self.end(flow) }
        }
    }

    func drain() { close() }
    func close() { channel?.close(promise: nil) }

    fileprivate func answer(_ bytes: ByteBuffer, on flow: DatagramFlow) {
        touch(flow)
        guard let channel, channel.isWritable else { return }
        channel.writeAndFlush(
            AddressedEnvelope(remoteAddress: flow.client, data: bytes), promise: nil)
    }

    fileprivate func end(_ flow: DatagramFlow) {
        guard flows[flow.client] === flow else { return }
        flows[flow.client] = nil
        worker.openFlows -= 1
        flow.close()
    }

    private var rule: GatewayRule? { worker.routes.gateways.datagrams[socket]?.soleRule }

    private func touch(_ flow: DatagramFlow) {
        clock &+= 1
        (flow.lastUse, flow.idleSeconds) = (clock, 0)
    }

    private func open(for client: SocketAddress) -> DatagramFlow? {
        worker.refreshRoutes()
        guard let id = rule?.drawBackend(), let backend = worker.routes.gateways.backends[id],
            let pool = worker.nextPool(of: backend, as: nil, excluding: [])
        else { return nil }
        // A listener makes room among its own flows only.
        if flows.count >= Self.flowsMax || worker.openFlows >= Self.workerFlowsMax {
            let oldest: [DatagramFlow] = flows.values.sorted { $0.lastUse < $1.lastUse }
            for flow in oldest.prefix(flows.count / 4) { end(flow) }
        }
        let flow = DatagramFlow(client, backend: id, endpoint: pool.endpoint, relay: self)
        guard let connected = try? pool.dialDatagrams(flow) else { return nil }
        flow.connected = connected
        flows[client] = flow
        worker.openFlows += 1
        worker.noteIntake(Holding.flowBytes)
        connected.assumeIsolated().whenFailure { _ in self.end(flow) }
        return flow
    }
}

/// The socket of one client's flow.
private final class DatagramFlow: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    let client: SocketAddress
    let backend: Int
    let endpoint: Endpoint
    var connected: EventLoopFuture<any Channel>?
    var lastUse: UInt64 = 0
    var idleSeconds: Int = 0
    private weak var relay: DatagramRelay?

    init(_ client: SocketAddress, backend: Int, endpoint: Endpoint, relay: DatagramRelay) {
        self.client = client
        self.backend = backend
        self.endpoint = endpoint
        self.relay = relay
    }

    /// Drops the datagram if the socket has no room.
    func send(_ bytes: ByteBuffer) {
        connected?.whenSuccess { channel in
            if channel.isWritable { channel.writeAndFlush(bytes, promise: nil) }
        }
    }

    func close() { connected.take()?.whenSuccess { $0.close(promise: nil) } }

    /// The copy leaves the large buffer to the next datagram.
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        relay?.answer(
            ByteBuffer(bytes: Self.unwrapInboundIn(data).data.readableBytesView), on: self)
    }

    /// Nobody listens at the endpoint. The client's next datagram may find another.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { relay?.end(self) }
}
