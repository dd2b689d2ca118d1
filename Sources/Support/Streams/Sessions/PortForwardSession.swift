import Basics
public import HTTP
import NIOCore

/// Serves port-forward to one client: by SPDY, SPDY inside WebSocket, or WebSocket channels.
public struct PortForwardSession: Sendable {
    public typealias Connect = @Sendable (UInt16) async throws -> any RuntimeChannels

    static let subprotocol: String = "portforward.k8s.io"
    static let tunnelled: String = "SPDY/3.1+" + subprotocol
    private static let connectionsMax: Int = 1000

    public let handshake: Handshake
    private let ports: [UInt16]
    private let connect: Connect

    /// Only clients of WebSocket channels name their `ports` in advance.
    public init(_ headers: HTTPHeaders, ports: [UInt16], connect: @escaping Connect)
        throws(StreamRefusal)
    {
        self.ports = ports
        self.connect = connect
        handshake = try Handshake(
            headers, webSocket: [Self.tunnelled] + WebSocketChannels.subprotocols,
            spdy: [Self.subprotocol])
        if usesChannels, !(1...32).contains(ports.count) {
            throw StreamRefusal(400, "query parameter \"ports\" must name 1 to 32 ports")
        }
    }

    /// Returns when the client has left.
    public func run(on stream: ByteStream) async {
        if usesChannels {
            return await serve(WebSocketChannels(stream, subprotocol: handshake.subprotocol))
        }
        var carrier: any DuplexStream = stream
        if handshake.isWebSocket { carrier = WebSocket(stream) }
        let client = SPDYConnection(carrier, isServer: true)
        await race(
            { try await serve(client) },
            { try await repeatHeartbeat { try await client.sendHeartbeat() } })
    }

    private var usesChannels: Bool {
        handshake.isWebSocket && handshake.subprotocol != Self.tunnelled
    }

    /// Each connection is a pair of streams with one request id: one for errors, one for data.
    private func serve(_ client: SPDYConnection) async throws {
        let open: Locked<[UInt32: ForwardedConnection]> = Locked([:])
        try await withThrowingDiscardingTaskGroup { tasks in
            defer { tasks.cancelAll() }
            var unpaired: [String: UInt32] = [:]
            while let event = try await client.receive() {
                switch event {
                case .opened(let id, let headers):
                    guard unpaired.count + open.withLock({ $0.count }) < Self.connectionsMax else {
                        throw HTTPError(.tooLarge, "too many forwarded connections")
                    }
                    try await client.accept(id)
                    let request: String = headers["requestid"] ?? ""
                    guard let other = unpaired.removeValue(forKey: request) else {
                        unpaired[request] = id
                        continue
                    }
                    let (data, errors) = headers["streamtype"] == "data" ? (id, other) : (other, id)
                    let pod: any RuntimeChannels = await dial(UInt16(headers["port"] ?? "") ?? 0)
                    open.withLock { $0[data] = ForwardedConnection(pod: pod) }
                    tasks.addTask {
                        await copy(from: pod) { isError, bytes in
                            if !isError, bytes == nil {
                                open.withLock { $0[data]?.hasOutputEnded = true }
                            }
                            try await client.send(bytes, on: isError ? errors : data)
                        }
                        open.withLock { $0[data] = nil }
                    }
                case .data(let id, let bytes):
                    try? await open.withLock { $0[id] }?.pod.send(
                        ChannelMessage(ChannelID.input, bytes))
                case .ended(let id): await open.withLock { $0[id] }?.endInput()
                case .reset(let id): await open.withLock { $0[id] }?.reset()
                case .accepted: break
                }
            }
        }
    }

    /// Each port has a data channel and an error channel, which both start with its number.
    private func serve(_ client: WebSocketChannels) async {
        var dialled: [any RuntimeChannels] = []
        for (index, port) in ports.enumerated() {
            let number = ByteBuffer(integer: port, endianness: .little)
            try? await client.send(ChannelMessage(UInt8(2 * index), number))
            try? await client.send(ChannelMessage(UInt8(2 * index + 1), number))
            dialled.append(await dial(port))
        }
        let pods: [any RuntimeChannels] = dialled
        await race(
            { try await copyInput(from: client, to: pods) },
            { try await copyOutput(from: pods, to: client) },
            { try await repeatHeartbeat { try await client.sendHeartbeat() } })
    }

    private func copyInput(from client: WebSocketChannels, to pods: [any RuntimeChannels])
        async throws
    {
        while let message = try await client.receive() {
            let index = Int(message.channel / 2)
            guard message.channel.isMultiple(of: 2), index < pods.count else { continue }
            try? await pods[index].send(ChannelMessage(ChannelID.input, message.bytes))
        }
    }

    private func copyOutput(from pods: [any RuntimeChannels], to client: WebSocketChannels)
        async throws
    {
        await withDiscardingTaskGroup { tasks in
            for (index, pod) in pods.enumerated() {
                let data = UInt8(2 * index)
                tasks.addTask {
                    await copy(from: pod) { isError, bytes in
                        try await client.send(ChannelMessage(isError ? data + 1 : data, bytes))
                    }
                }
            }
        }
        try await client.finish()
        try await linger()
    }

    private func copy(
        from pod: any RuntimeChannels, send: (_ isError: Bool, ByteBuffer?) async throws -> Void
    ) async {
        defer { pod.close() }
        var open: Set<UInt8> = [ChannelID.output, ChannelID.status]
        while !open.isEmpty, let message = try? await pod.receive() {
            guard open.contains(message.channel) else { continue }
            if message.bytes == nil { open.remove(message.channel) }
            do { try await send(message.channel == ChannelID.status, message.bytes) } catch {
                return
            }
        }
        for channel in open.sorted() { try? await send(channel == ChannelID.status, nil) }
    }

    private func dial(_ port: UInt16) async -> any RuntimeChannels {
        guard port > 0 else { return FailedPort("the port must be between 1 and 65535") }
        do {
            return try await connect(port)
        } catch {
            return FailedPort("error forwarding port \(port): \(error)")
        }
    }
}

private struct ForwardedConnection: Sendable {
    let pod: any RuntimeChannels
    var hasOutputEnded: Bool = false

    func endInput() async { try? await pod.send(ChannelMessage(ChannelID.input, nil)) }

    /// kubectl resets a data stream that has ended, and containerd reports an error only after
    /// that end. Closing the connection then would lose the error.
    func reset() async {
        if hasOutputEnded { await endInput() } else { pod.close() }
    }
}

/// A connection that only reports why it failed.
private struct FailedPort: RuntimeChannels {
    private let reason: Locked<ChannelMessage?>

    init(_ text: String) {
        reason = Locked(ChannelMessage(ChannelID.status, ByteBuffer(string: text)))
    }

    func receive() -> ChannelMessage? { reason.withLock { $0.take() } }
    func send(_ message: ChannelMessage) {}
    func close() {}
}
