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
        let (nameText, valueText): (String, String) = (field.name, field.value)
        let count: Int = nameText.utf8.count + valueText.utf8.count + 4
        var (isLowercase, hasControl): (Bool, Bool) = (true, false)
        // The last word that is checked may reach beyond the line.
        unsafe out.writeWithUnsafeMutableBytes(minimumWritableBytes: count + 8) { line in
            let name: Span<UInt8> = nameText.utf8.span
            for index in name.indices {
                unsafe line[index] = name[index]
                if name[index] &- 0x61 >= 26, name[index] != 0x2d { isLowercase = false }
            }
            let (start, end): (Int, Int) = (name.count + 2, count - 2)
            unsafe line[start - 2] = 0x3a
            unsafe line[start - 1] = 0x20
            unsafe valueText.utf8.span.withUnsafeBytes {
                unsafe UnsafeMutableRawBufferPointer(rebasing: line[start...]).copyMemory(from: $0)
            }
            let (spaces, ones): (UInt64, UInt64) = (0x2020_2020_2020_2020, 0x0101_0101_0101_0101)
            unsafe line.storeBytes(of: spaces, toByteOffset: end, as: UInt64.self)
            for offset in stride(from: start, to: end, by: 8) {
                // A byte below a space, or above a tilde, sets a high bit.
                let word = unsafe line.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
                let marks: UInt64 = word | (word &- spaces) | (word &+ ones)
                if marks & 0x8080_8080_8080_8080 == 0 { continue }
                for index in offset..<offset + 8 {
                    let byte: UInt8 = unsafe line[index]
                    if byte < 0x20 && byte != 0x09 || byte == 0x7f { hasControl = true }
                }
            }
            unsafe line[end] = 0x0d
            unsafe line[end + 1] = 0x0a
            return count
        }
        return !nameText.isEmpty && !hasControl && (isLowercase || HTTPFieldRules.isToken(nameText))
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
