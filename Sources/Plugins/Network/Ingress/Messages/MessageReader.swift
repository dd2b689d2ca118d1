package import HTTP
package import IngressRoutes
package import NIOCore

/// Cuts the bytes of an HTTP/1 connection into heads and pieces of bodies. Pure.
package struct MessageReader {
    package enum BodyPart {
        case data(ByteBuffer)
        case end(trailers: HTTPHeaders)
    }

    private enum State {
        case fixed(left: Int)
        case chunk(left: Int)
        case chunkSize, chunkEnd, trailers, untilClose
    }

    private static let headBytesMax = 64 * 1024
    private static let chunkLineBytesMax = 1024

    /// Nil when empty, so that the socket can use its buffer again.
    private(set) var input: ByteBuffer?
    /// How much of `input` is known to hold no empty line.
    private var scanned = 0
    private var state = State.fixed(left: 0)

    package init() {}

    var isEmpty: Bool { input == nil }

    package mutating func append(_ bytes: ByteBuffer) {
        guard bytes.readableBytes > 0 else { return }
        input?.discardReadBytes()
        input.setOrWriteImmutableBuffer(bytes)
    }

    /// The next head, once it is complete. Empty lines before it are skipped.
    package mutating func nextHead() throws -> ByteBuffer? {
        while let section = try nextSection() {
            if section.readableBytes > 2 { return section }
        }
        return nil
    }

    package mutating func beginBody(_ framing: Framing) {
        switch framing {
        case .length(let count): state = .fixed(left: count)
        case .chunked: state = .chunkSize
        case .untilClose: state = .untilClose
        }
    }

    /// Nil if more input is needed.
    package mutating func nextBodyPart() throws -> BodyPart? {
        switch state {
        case .fixed(let left):
            guard left > 0 else { return .end(trailers: HTTPHeaders()) }
            guard let data = take(left) else { return nil }
            state = .fixed(left: left - data.readableBytes)
            return .data(data)
        case .untilClose:
            return take(.max).map { .data($0) }
        case .chunkSize:
            guard let line = try nextChunkLine() else { return nil }
            let size = line.withWindow { line -> Int? in
                guard line.isFieldValue else { return nil }
                return line.part(to: line.find(UInt8(ascii: ";"))).trimmed.number(radix: 16)
            }
            guard let size else { throw Refusal(400, "invalid chunk size") }
            state = size == 0 ? .trailers : .chunk(left: size)
            return try nextBodyPart()
        case .chunk(let left):
            guard let data = take(left) else { return nil }
            state = left == data.readableBytes ? .chunkEnd : .chunk(left: left - data.readableBytes)
            return .data(data)
        case .chunkEnd:
            guard let line = try nextChunkLine() else { return nil }
            guard line.readableBytes == 0 else { throw Refusal(400, "chunk exceeds its size") }
            state = .chunkSize
            return try nextBodyPart()
        case .trailers:
            guard let section = try nextSection() else { return nil }
            return .end(trailers: try HTTPHeaders(trailers: section))
        }
    }

    private mutating func take(_ countMax: Int) -> ByteBuffer? {
        guard countMax < input?.readableBytes ?? 0 else { return input.take() }
        return input?.readSlice(length: countMax)
    }

    /// The lines up to and including the first empty one.
    private mutating func nextSection() throws -> ByteBuffer? {
        var position = scanned
        let isComplete: Bool = input?.findSectionEnd(from: &position) ?? false
        guard position <= Self.headBytesMax else { throw Refusal(431, "headers exceed 64 KiB") }
        scanned = isComplete ? 0 : position
        return isComplete ? take(position) : nil
    }

    /// Without its CRLF. A bare LF is refused here, because parsers disagree about it.
    private mutating func nextChunkLine() throws -> ByteBuffer? {
        guard let buffer = input else { return nil }
        let end = buffer.withWindow { $0.find(.lineFeed) }
        guard end ?? buffer.readableBytes <= Self.chunkLineBytesMax else {
            throw Refusal(400, "chunk line too long")
        }
        guard let end, var line = take(end + 1) else { return nil }
        guard end > 0, line.withWindow({ $0[end - 1] }) == .carriageReturn else {
            throw Refusal(400, "chunk line without CRLF")
        }
        return line.readSlice(length: end - 1)
    }
}

extension MessageReader {
    /// Rejects another protocol, such as TLS, without waiting for an empty line that never comes.
    func checkPartialHead() throws {
        try input?.withWindow { window in
            var start = window.part(to: min(window.count, 256))
            let hasLine = start.find(.lineFeed) != nil
            let line = start.takeLine()
            guard line.isFieldValue, !hasLine || line.count(where: { $0 == .space }) == 2 else {
                throw Refusal(400, "invalid request line")
            }
        }
    }
}
