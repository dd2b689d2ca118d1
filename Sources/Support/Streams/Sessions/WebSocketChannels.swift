import Basics
import Documents
import NIOCore

/// The `channel.k8s.io` subprotocols: each message starts with the number of its channel.
package final class WebSocketChannels: ClientChannels {
    static let subprotocols: [String] = ["v5.", "v4.", "v4.base64.", "", "base64."].map {
        $0 + "channel.k8s.io"
    }
    /// A message on it closes the channel that it names.
    private static let closeChannel: UInt8 = 255

    private let socket: WebSocket
    private let isBase64: Bool
    private let channel: Locked<UInt8> = Locked(0)
    /// The digits of an incomplete base64 group.
    private let digits: Locked<ByteBuffer> = Locked(ByteBuffer())

    package init(_ stream: any DuplexStream, subprotocol: String) {
        socket = WebSocket(stream)
        isBase64 = subprotocol.hasSuffix("base64.channel.k8s.io")
    }

    package func receive() async throws -> ChannelMessage? {
        while let part = try await socket.receive(upTo: ByteStream.chunkBytes) {
            var bytes: ByteBuffer = part.bytes
            if part.startsMessage, let first = bytes.readInteger(as: UInt8.self) {
                channel.withLock { $0 = isBase64 ? first &- UInt8(ascii: "0") : first }
            }
            if isBase64 { bytes = try decode(bytes) }
            let number: UInt8 = channel.withLock { $0 }
            if number == Self.closeChannel, let closed = bytes.readInteger(as: UInt8.self) {
                return ChannelMessage(closed, nil)
            }
            if bytes.readableBytes > 0 { return ChannelMessage(number, bytes) }
        }
        return nil
    }

    package func send(_ message: ChannelMessage) async throws {
        guard let bytes = message.bytes else { return }
        let (opcode, payload) = Self.encode(bytes, on: message.channel, isBase64: isBase64)
        try await socket.send(opcode, payload)
    }

    static func encode(_ bytes: ByteBuffer, on channel: UInt8, isBase64: Bool)
        -> (WebSocket.Opcode, ByteBuffer)
    {
        if isBase64 {
            let prefix = String(UnicodeScalar(channel &+ UInt8(ascii: "0")))
            return (.text, ByteBuffer(string: prefix + Base64.encode(bytes.readableBytesView)))
        }
        var payload = ByteBuffer(integer: channel)
        payload.writeImmutableBuffer(bytes)
        return (.binary, payload)
    }

    func sendHeartbeat() async throws { try await socket.sendHeartbeat() }
    func finish() async throws { try await socket.finish() }

    private func decode(_ bytes: ByteBuffer) throws -> ByteBuffer {
        let text: String = digits.withLock { digits in
            digits.discardReadBytes()
            digits.writeImmutableBuffer(bytes)
            return digits.readString(length: digits.readableBytes / 4 * 4) ?? ""
        }
        return ByteBuffer(bytes: try Base64.decode(text).get())
    }
}
