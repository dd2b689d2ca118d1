import Basics
import HTTP
import NIOCore

/// Channels as SPDY streams, which the client opens at the start.
final class SPDYChannels: ClientChannels, RuntimeChannels {
    /// The `streamtype` header, by channel.
    static let streamTypes: [String] = ["stdin", "stdout", "stderr", "error", "resize"]

    private struct State {
        var sending: [UInt8: UInt32] = [:]
        var receiving: [UInt32: UInt8] = [:]
        /// Messages that arrived before all streams were open.
        var early: [ChannelMessage] = []
    }

    private let stream: ByteStream
    private let connection: SPDYConnection
    private let state: Locked<State> = Locked(State())

    init(_ stream: ByteStream, isServer: Bool) {
        self.stream = stream
        connection = SPDYConnection(stream, isServer: isServer)
    }

    /// As a server, waits until the client has opened these channels.
    func accept(_ channels: [UInt8]) async throws {
        while state.withLock({ state in channels.contains { state.sending[$0] == nil } }) {
            guard let event = try await connection.receive() else { throw ByteStream.closed }
            try await keep(event)
        }
    }

    /// As a client, opens a stream. Servers drop data that is sent before their reply.
    func open(_ headers: [String: String], sends: UInt8, receives: UInt8) async throws {
        let id: UInt32 = state.withLock { state in
            let id = UInt32(2 * state.receiving.count + 1)
            state.sending[sends] = id
            state.receiving[id] = receives
            return id
        }
        try await connection.open(id, headers: headers)
        while let event = try await connection.receive() {
            if case .accepted(id) = event { return }
            try await keep(event)
        }
        throw ByteStream.closed
    }

    func receive() async throws -> ChannelMessage? {
        let early: ChannelMessage? = state.withLock {
            $0.early.isEmpty ? nil : $0.early.removeFirst()
        }
        if let early { return early }
        while let event = try await connection.receive() {
            if let message = try await handle(event) { return message }
        }
        return nil
    }

    func send(_ message: ChannelMessage) async throws {
        let id: UInt32? = state.withLock { state in
            defer { if message.bytes == nil { state.sending[message.channel] = nil } }
            return state.sending[message.channel]
        }
        if let id { try await connection.send(message.bytes, on: id) }
    }

    func sendHeartbeat() async throws { try await connection.sendHeartbeat() }
    func close() { stream.close() }

    func finish() async throws {
        for channel in ChannelID.input...ChannelID.resize {
            try await send(ChannelMessage(channel, nil))
        }
    }

    private func keep(_ event: SPDYConnection.Event) async throws {
        guard let message = try await handle(event) else { return }
        guard state.withLock({ $0.early.count }) < 64 else {
            throw HTTPError(.protocolViolation, "too much data before all streams were open")
        }
        state.withLock { $0.early.append(message) }
    }

    private func handle(_ event: SPDYConnection.Event) async throws -> ChannelMessage? {
        switch event {
        case .opened(let id, let headers):
            guard let index = Self.streamTypes.firstIndex(of: headers["streamtype"] ?? ""),
                state.withLock({ $0.receiving.count }) < Self.streamTypes.count
            else { throw HTTPError(.protocolViolation, "unexpected SPDY stream") }
            try await connection.accept(id)
            state.withLock { state in
                state.sending[UInt8(index)] = id
                state.receiving[id] = UInt8(index)
            }
            return nil
        case .accepted: return nil
        case .data(let id, let bytes): return message(id, bytes)
        case .ended(let id), .reset(let id): return message(id, nil)
        }
    }

    private func message(_ id: UInt32, _ bytes: ByteBuffer?) -> ChannelMessage? {
        let channel: UInt8? = state.withLock { $0.receiving[id] }
        return channel.map { ChannelMessage($0, bytes) }
    }
}
