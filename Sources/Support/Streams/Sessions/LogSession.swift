import Documents
public import HTTP
import NIOCore

/// Sends a log over a WebSocket.
public struct LogSession: Sendable {
    private static let base64: String = "base64.binary.k8s.io"

    private let handshake: Handshake

    public init(_ headers: HTTPHeaders) throws(StreamRefusal) {
        handshake = try Handshake(headers, webSocket: ["binary.k8s.io", Self.base64], spdy: [])
    }

    /// Returns when the client has left. `next` gives the log in pieces, and nil at its end.
    public func send(
        to writer: HTTPResponseWriter, next: @escaping @Sendable () async throws -> [UInt8]?
    ) async throws {
        var headers: HTTPHeaders = handshake.headers
        headers["upgrade"] = "websocket"
        let stream: ByteStream = try await .upgrade(writer, headers: headers, session: .log)
        let socket = WebSocket(stream)
        await race({ await socket.drain() }, { try await copy(next, to: socket) })
        stream.close()
    }

    private func copy(_ read: () async throws -> [UInt8]?, to socket: WebSocket) async throws {
        var next: [UInt8]? = []
        while let bytes = next {
            if handshake.subprotocol == Self.base64 {
                try await socket.write(text: Base64.encode(bytes))
            } else {
                try await socket.write(ByteBuffer(bytes: bytes))
            }
            next = try await read()
        }
        try await socket.finish()
        try await linger()
    }
}
