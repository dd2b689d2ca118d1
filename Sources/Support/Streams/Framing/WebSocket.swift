import Basics
import HTTP
public import NIOCore
import NIOWebSocket

/// The server's end of a WebSocket (RFC 6455).
///
/// Frames are read in pieces. NIO's decoder buffers whole frames, and clients send a file as one.
public final class WebSocket: DuplexStream {
    enum Opcode: UInt8 {
        case continuation = 0, text = 1, binary = 2, close = 8, ping = 9, pong = 10
    }

    private struct Frame {
        var mask: WebSocketMaskingKey = [0, 0, 0, 0]
        var length: Int = 0
        var offset: Int = 0
        var startsMessage: Bool = false
    }

    private let stream: any DuplexStream
    private let current: Locked<Frame> = Locked(Frame())
    private let isClosing: Locked<Bool> = Locked(false)

    public init(_ stream: any DuplexStream) { self.stream = stream }

    public func read(upTo count: Int) async throws -> ByteBuffer? {
        try await receive(upTo: count)?.bytes
    }

    public func write(_ bytes: ByteBuffer) async throws { try await send(.binary, bytes) }
    public func write(text: String) async throws { try await send(.text, ByteBuffer(string: text)) }

    /// Starts the closing handshake. The client's reply ends `read`.
    public func finish() async throws { try await send(.close, ByteBuffer(integer: UInt16(1000))) }

    /// An unsolicited pong, to which clients do not reply.
    func sendHeartbeat() async throws { try await send(.pong, ByteBuffer()) }

    /// The next part of a message, never empty; nil after a close frame.
    func receive(upTo count: Int) async throws -> (bytes: ByteBuffer, startsMessage: Bool)? {
        var frame: Frame = current.withLock { $0 }
        while frame.offset == frame.length {
            let (opcode, length, mask) = try await readHeader()
            if opcode.rawValue < Opcode.close.rawValue {
                let starts: Bool = frame.startsMessage || opcode != .continuation
                frame = Frame(mask: mask, length: length, startsMessage: starts)
                continue
            }
            guard length <= 125 else { throw await violation("a control frame is too long") }
            var payload: ByteBuffer = try await stream.read(exactly: length)
            payload.webSocketUnmask(mask)
            if opcode == .ping { try await send(.pong, payload) }
            if opcode == .close {
                try? await finish()
                return nil
            }
        }
        guard var bytes = try await stream.read(upTo: min(count, frame.length - frame.offset))
        else { throw ByteStream.closed }
        bytes.webSocketUnmask(frame.mask, indexOffset: frame.offset % 4)
        let starts: Bool = frame.startsMessage
        frame.offset += bytes.readableBytes
        frame.startsMessage = false
        current.withLock { $0 = frame }
        return (bytes, starts)
    }

    private func readHeader() async throws -> (Opcode, Int, WebSocketMaskingKey) {
        let head: UInt16 = try await stream.read(integer: UInt16.self)
        guard let opcode = Opcode(rawValue: UInt8((head >> 8) & 0x7f)), head & 0x80 != 0 else {
            throw await violation("a frame is unmasked or of an unknown type")
        }
        var length = Int(head & 0x7f)
        if length == 126 {
            length = Int(try await stream.read(integer: UInt16.self))
        } else if length == 127 {
            length = Int(try await stream.read(integer: Int64.self))
        }
        let key: ByteBuffer = try await stream.read(exactly: 4)
        guard length >= 0, let mask = WebSocketMaskingKey(key.readableBytesView) else {
            throw await violation("a frame has an invalid length")
        }
        return (opcode, length, mask)
    }

    private func violation(_ reason: String) async -> HTTPError {
        var payload = ByteBuffer(integer: UInt16(1002))
        payload.writeString(reason)
        try? await send(.close, payload)
        return HTTPError(.protocolViolation, reason)
    }

    func send(_ opcode: Opcode, _ payload: ByteBuffer) async throws {
        let wasClosing: Bool = isClosing.withLock { isClosing in
            defer { isClosing = isClosing || opcode == .close }
            return isClosing
        }
        if !wasClosing { try await stream.write(Self.frame(opcode, payload)) }
    }

    static func frame(_ opcode: Opcode, _ payload: ByteBuffer) -> ByteBuffer {
        let length: Int = payload.readableBytes
        var frame: ByteBuffer = ByteBufferAllocator().buffer(capacity: length + 10)
        frame.writeInteger(0x80 | opcode.rawValue)
        if length < 126 {
            frame.writeInteger(UInt8(length))
        } else if let short = UInt16(exactly: length) {
            frame.writeMultipleIntegers(UInt8(126), short)
        } else {
            frame.writeMultipleIntegers(UInt8(127), UInt64(length))
        }
        frame.writeImmutableBuffer(payload)
        return frame
    }
}
