import Basics
import Glibc

/// Reads the request heads that are common on one HTTP/1.1 connection. Clients repeat nearly all
/// header lines, so a line that stood in the same place before is not read again.
///
/// It gives up on everything else: an incomplete or malformed head, another method or version,
/// chunks, upgrades and the end of the connection. Those are left to NIO's decoder.
struct HTTP1HeadReader {
    struct Head {
        var request: HTTPRequestHead
        /// Of the head itself.
        var bytes: Int
        var bodyBytes: Int
    }

    private struct Line {
        /// With its line end.
        let text: Bytes
        let field: HTTPHeaders.Field
    }

    private static var bytesMax: Int { 8192 }
    private static var linesMax: Int { 64 }

    private var lines: [Line] = []
    /// What `lines` amount to; nil if they have changed.
    private var known: (headers: HTTPHeaders, authority: String, bodyBytes: Int)?

    mutating func read(_ all: UnsafeRawBufferPointer) -> Head? {
        let text = unsafe UnsafeRawBufferPointer(rebasing: all.prefix(Self.bytesMax))
        guard let method: String = unsafe Self.method(text) else { return nil }
        let start: Int = method.utf8.count + 1
        var end: Int = start
        var mark: Int?
        while end < text.count, case let byte = unsafe text[end], byte &- 0x21 < 0x5e {
            if byte == UInt8(ascii: "#") { return nil }
            if byte == UInt8(ascii: "?"), mark == nil { mark = end }
            end += 1
        }
        guard unsafe Self.has(" HTTP/1.1\r\n", text, at: end),
            let last: Int = unsafe readLines(text, from: end + 11)
        else { return nil }
        if known == nil { known = summary() }
        guard let known else { return nil }
        let request = unsafe HTTPRequestHead(
            method: method, path: Self.string(text, start..<(mark ?? end)),
            query: Self.string(text, (mark.map { $0 + 1 } ?? end)..<end), headers: known.headers,
            authority: known.authority, isHTTP2: false)
        return Head(request: request, bytes: last, bodyBytes: known.bodyBytes)
    }

    private static func method(_ text: UnsafeRawBufferPointer) -> String? {
        if unsafe has("GET /", text, at: 0) { return "GET" }
        if unsafe has("POST /", text, at: 0) { return "POST" }
        if unsafe has("PUT /", text, at: 0) { return "PUT" }
        if unsafe has("PATCH /", text, at: 0) { return "PATCH" }
        return unsafe has("DELETE /", text, at: 0) ? "DELETE" : nil
    }

    /// Returns the end of the empty line.
    private mutating func readLines(_ text: UnsafeRawBufferPointer, from start: Int) -> Int? {
        var (position, count): (Int, Int) = (start, 0)
        while unsafe !Self.has("\r\n", text, at: position) {
            let isRepeated: Bool =
                unsafe count < lines.count
                && lines[count].text.withUnsafeBytes { unsafe Self.has($0, text, at: position) }
            if !isRepeated {
                known = nil
                guard count < Self.linesMax, let line: Line = unsafe Self.line(text, at: position)
                else { return nil }
                if count < lines.count { lines[count] = line } else { lines.append(line) }
            }
            position += lines[count].text.count
            count += 1
        }
        if count < lines.count {
            lines.removeSubrange(count...)
            known = nil
        }
        return position + 2
    }

    /// A token, a colon, one space, and printable ASCII without a space at either end.
    private static func line(_ text: UnsafeRawBufferPointer, at start: Int) -> Line? {
        var end: Int = start
        while end < text.count, unsafe text[end] &- 0x20 < 0x5f { end += 1 }
        guard unsafe has("\r\n", text, at: end),
            let colon: Int = unsafe text[start..<end].firstIndex(of: UInt8(ascii: ":")),
            colon + 2 < end, unsafe text[colon + 1] == 0x20, unsafe text[colon + 2] != 0x20,
            unsafe text[end - 1] != 0x20
        else { return nil }
        let name: String = unsafe string(text, start..<colon)
        guard HTTPFieldRules.isToken(name) else { return nil }
        return unsafe Line(
            text: Bytes(UnsafeRawBufferPointer(rebasing: text[start..<end + 2])),
            field: HTTPHeaders.Field(name: name.lowercased(), value: string(text, colon + 2..<end)))
    }

    private func summary() -> (headers: HTTPHeaders, authority: String, bodyBytes: Int)? {
        var headers = HTTPHeaders()
        headers.reserveCapacity(lines.count)
        var length: Int?
        for line in lines {
            let value: String = line.field.value
            switch line.field.name {
            case "content-length":
                guard length == nil, HTTPFieldRules.isNumber(value), let number = Int(value) else {
                    return nil
                }
                length = number
            case "connection" where value == "keep-alive" || value == "Keep-Alive": break
            case "connection", "proxy-connection", "transfer-encoding", "upgrade", "expect":
                return nil
            default: break
            }
            headers.appendLowered(line.field.name, value)
        }
        return (headers, headers.first("host") ?? "", length ?? 0)
    }

    private static func string(_ text: UnsafeRawBufferPointer, _ range: Range<Int>) -> String {
        unsafe String(decoding: UnsafeRawBufferPointer(rebasing: text[range]), as: UTF8.self)
    }

    @inline(__always)
    private static func has(_ word: StaticString, _ text: UnsafeRawBufferPointer, at start: Int)
        -> Bool
    {
        unsafe has(
            UnsafeRawBufferPointer(start: word.utf8Start, count: word.utf8CodeUnitCount), text,
            at: start)
    }

    @inline(__always)
    private static func has(
        _ part: UnsafeRawBufferPointer, _ text: UnsafeRawBufferPointer, at start: Int
    ) -> Bool {
        guard part.count <= text.count - start, let base = text.baseAddress,
            let other = part.baseAddress
        else { return false }
        return unsafe memcmp(base + start, other, part.count) == 0
    }
}
