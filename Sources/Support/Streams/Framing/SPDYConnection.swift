import Basics
import HTTP
package import NIOCore

/// SPDY/3.1 as Kubernetes uses it: without flow control, settings or priorities.
///
/// One task receives, opens and accepts streams. Any task may send.
package final class SPDYConnection: Sendable {
    package enum Event: Equatable, Sendable {
        case opened(UInt32, headers: [String: String])
        case accepted(UInt32)
        case data(UInt32, ByteBuffer)
        case ended(UInt32)
        case reset(UInt32)
    }

    enum Control: UInt16 {
        case open = 1, reply = 2, reset = 3, ping = 6, goAway = 7, headers = 8
    }

    /// What is left to report of the current frame.
    private struct Remainder {
        var id: UInt32 = 0
        var length: Int = 0
        var isLast: Bool = false
    }

    private static let lastFlag: UInt32 = 1 << 24
    private static let version: UInt16 = 0x8003

    private let stream: any DuplexStream
    private let isServer: Bool
    private let decoder: Locked<SPDYHeaderDecoder> = Locked(SPDYHeaderDecoder())
    private let remainder: Locked<Remainder> = Locked(Remainder())
    /// The start of a frame. It is kept here so that a cancelled `receive` can be repeated.
    private let partial: Locked<ByteBuffer> = Locked(ByteBuffer())
    private let hasSentHeaders: Locked<Bool> = Locked(false)

    package init(_ stream: any DuplexStream, isServer: Bool) {
        self.stream = stream
        self.isServer = isServer
    }

    /// Returns nil when the peer announces that it closes, and throws when it just does.
    package func receive() async throws -> Event? {
        while true {
            let rest: Remainder = remainder.withLock { $0 }
            if rest.length > 0 {
                guard
                    let bytes = try await stream.read(upTo: min(rest.length, ByteStream.chunkBytes))
                else { throw ByteStream.closed }
                remainder.withLock { $0.length -= bytes.readableBytes }
                return .data(rest.id, bytes)
            }
            if rest.isLast {
                remainder.withLock { $0.isLast = false }
                return .ended(rest.id)
            }
            let head: UInt64 = try await readFrame(upTo: 8).peekInteger() ?? 0
            let word = UInt32(head >> 32)
            let length = Int(head & 0xff_ffff)
            let isLast: Bool = head & UInt64(Self.lastFlag) != 0
            if word >> 31 == 0 {
                partial.withLock { $0.clear() }
                remainder.withLock { $0 = Remainder(id: word, length: length, isLast: isLast) }
                continue
            }
            guard UInt16(word >> 16) == Self.version, length <= SPDYHeaderDecoder.blockBytesMax
            else { throw HTTPError(.protocolViolation, "malformed SPDY control frame") }
            var payload: ByteBuffer = try await readFrame(upTo: 8 + length)
            payload.moveReaderIndex(forwardBy: 8)
            partial.withLock { $0.clear() }
            guard let type = Control(rawValue: UInt16(word & 0xffff)) else { continue }
            if type == .goAway { return nil }
            if let event = try await handle(type, payload, isLast: isLast) { return event }
        }
    }

    func open(_ id: UInt32, headers: [String: String]) async throws {
        try await send(.open, id, headers: headers)
    }

    func accept(_ id: UInt32) async throws { try await send(.reply, id, headers: [:]) }
    func sendHeartbeat() async throws { try await send(.ping, isServer ? 2 : 1) }

    /// Nil ends this side of the stream.
    func send(_ bytes: ByteBuffer?, on id: UInt32) async throws {
        try await stream.write(Self.dataFrame(bytes, on: id))
    }

    static func dataFrame(_ bytes: ByteBuffer?, on id: UInt32) -> ByteBuffer {
        let length: Int = bytes?.readableBytes ?? 0
        var frame: ByteBuffer = ByteBufferAllocator().buffer(capacity: length + 8)
        frame.writeMultipleIntegers(id, bytes == nil ? Self.lastFlag : UInt32(length))
        if let bytes { frame.writeImmutableBuffer(bytes) }
        return frame
    }

    private func readFrame(upTo count: Int) async throws -> ByteBuffer {
        while true {
            let missing: Int = count - partial.withLock { $0.readableBytes }
            if missing <= 0 { return partial.withLock { $0 } }
            guard let part = try await stream.read(upTo: missing) else { throw ByteStream.closed }
            partial.withLock { _ = $0.writeImmutableBuffer(part) }
        }
    }

    private func handle(_ type: Control, _ payload: ByteBuffer, isLast: Bool) async throws -> Event?
    {
        var payload: ByteBuffer = payload
        guard let number = payload.readInteger(as: UInt32.self),
            type != .open || payload.readSlice(length: 6) != nil
        else { throw HTTPError(.protocolViolation, "truncated SPDY control frame") }
        if type == .ping {
            // Clients use odd numbers. One of our own is a reply.
            if number.isMultiple(of: 2) != isServer { try? await send(.ping, number) }
            return nil
        }
        let id: UInt32 = number & 0x7fff_ffff
        if type == .reset { return .reset(id) }
        let headers: [String: String] = try decoder.withLock { [payload] in
            try $0.decode(payload)
        }
        remainder.withLock { $0 = Remainder(id: id, isLast: isLast) }
        if type == .open { return .opened(id, headers: headers) }
        return type == .reply ? .accepted(id) : nil
    }

    private func send(_ type: Control, _ id: UInt32, headers: [String: String]? = nil) async throws
    {
        var payload = ByteBuffer(integer: id)
        if type == .open { payload.writeRepeatingByte(0, count: 6) }
        if let headers {
            payload.writeSPDYHeaders(headers, isFirst: !hasSentHeaders.withLock { $0 })
            hasSentHeaders.withLock { $0 = true }
        }
        var frame = ByteBuffer()
        frame.writeMultipleIntegers(Self.version, type.rawValue, UInt32(payload.readableBytes))
        frame.writeImmutableBuffer(payload)
        try await stream.write(frame)
    }
}
