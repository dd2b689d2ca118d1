import NIOCore
import NIOHTTP1

/// Frames the answers to `HTTP1QuickDecoder`'s requests as NIO's encoder would. It gathers heads,
/// chunk marks and short bodies, because TLS makes a record of every write.
struct HTTP1Framer {
    /// A longer part of a body is not copied.
    static var gatheredBytesMax: Int { 16 << 10 }

    private var gathered: ByteBuffer?
    private var bodyBytes: Int = 0
    private var isChunked: Bool = false

    /// What is to be written, and how much of that is of the body.
    mutating func take() -> (bytes: ByteBuffer, bodyBytes: Int)? {
        defer { bodyBytes = 0 }
        return gathered.take().map { ($0, bodyBytes) }
    }

    /// Returns false, and adds nothing, if a header must not be sent.
    mutating func head(status code: Int, _ headers: HTTPHeaders, closes: Bool, reserving: Int)
        -> Bool
    {
        let status = HTTPResponseStatus(statusCode: code)
        let hasBody: Bool = status.mayHaveResponseBody
        var out = ByteBufferAllocator().buffer(capacity: 512 + reserving)
        if code == 200 {
            out.writeStaticString("HTTP/1.1 200 OK\r\n")
        } else {
            out.writeString("HTTP/1.1 \(code) \(status.reasonPhrase)\r\n")
        }
        isChunked = hasBody
        for field in headers.fields {
            if field.name == "transfer-encoding" { continue }
            if field.name == "content-length" {
                isChunked = false
                if !hasBody { continue }
            }
            guard Self.write(field, to: &out) else { return false }
        }
        if closes { out.writeStaticString("connection: close\r\n") }
        out.writeStaticString(isChunked ? "transfer-encoding: chunked\r\n\r\n" : "\r\n")
        gathered = out
        return true
    }

    private static func write(_ field: HTTPHeaders.Field, to out: inout ByteBuffer) -> Bool {
        let start: Int = out.writerIndex
        let colon: Int = start + out.writeString(field.name)
        out.writeStaticString(": ")
        out.writeString(field.value)
        let isValid: Bool = unsafe out.withUnsafeReadableBytes { text in
            for index in start..<colon where unsafe text[index] &- 0x61 >= 26 {
                if unsafe text[index] != 0x2d, !HTTPFieldRules.isToken(field.name) { return false }
            }
            var hasControl: Bool = false
            for index in colon..<text.count {
                let byte: UInt8 = unsafe text[index]
                if byte < 0x20 && byte != 0x09 || byte == 0x7f { hasControl = true }
            }
            return colon > start && !hasControl
        }
        out.writeStaticString("\r\n")
        return isValid
    }

    mutating func body(_ bytes: ByteBuffer) {
        beginPart(count: bytes.readableBytes, reserving: bytes.readableBytes)
        if gathered == nil { gathered = bytes } else { gathered?.writeImmutableBuffer(bytes) }
        bodyBytes += bytes.readableBytes
        endPart()
    }

    /// For a part that the caller writes itself, after what `take` gives and before `endPart`.
    mutating func beginPart(count: Int, reserving: Int = 0) {
        guard isChunked else { return }
        if gathered == nil { gathered = ByteBufferAllocator().buffer(capacity: reserving + 32) }
        gathered?.writeString(String(count, radix: 16) + "\r\n")
    }

    mutating func endPart() {
        if isChunked { add("\r\n") }
    }

    mutating func end() {
        if isChunked { add("0\r\n\r\n") }
    }

    private mutating func add(_ text: StaticString) {
        if gathered == nil { gathered = ByteBufferAllocator().buffer(capacity: 32) }
        gathered?.writeStaticString(text)
    }
}
