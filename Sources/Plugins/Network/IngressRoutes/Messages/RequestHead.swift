package import Basics

package import struct HTTP.HTTPClientRequest
package import struct HTTP.HTTPHeaders
package import struct HTTP.HTTPRequestHead
package import struct NIOCore.ByteBuffer

/// A checked request head, rewritten for a backend.
package struct RequestHead: Sendable {
    /// The complete HTTP/1.1 head to send.
    package private(set) var text: ByteBuffer
    /// Lower case, without port or trailing dot.
    package let host: String
    /// Normalized. `text` has the path as it came, unless backends could read another in that.
    package private(set) var path: Bytes
    private var literalPath: Bytes?
    package let framing: Framing
    package let isHead: Bool
    package let isIdempotent: Bool
    package let isHTTP10: Bool
    package let keepsAlive: Bool
    /// The protocols to which the backend may switch, as the value of `Upgrade`.
    package let upgrade: String?
    package let expectsContinue: Bool
    /// Set if a proxy sent this request to ask an authentication server.
    let subject: AuthenticationSubject?
    private let acceptsTrailers: Bool

    package init(_ head: ByteBuffer, from origin: Origin) throws {
        self = try origin.authority.withWindow { local in
            try origin.fields.withWindow { forwarded in
                try head.withWindow { head in
                    try HeadWriter.rewriting(head, extraBytes: 2 * local.count + forwarded.count) {
                        try RequestHead(head, local: local, forwarded: forwarded, text: &$0)
                    }
                }
            }
        }
    }

    /// An HTTP/2 request goes through the same checks and rewriting.
    package init(_ head: HTTPRequestHead, isBodyless: Bool, from origin: Origin) throws {
        var headers = head.headers
        headers.set("host", head.authority)
        let cookies = headers.all("cookie")
        if cookies.count > 1 { headers.set("cookie", cookies.joined(separator: "; ")) }
        if !isBodyless, headers["content-length"] == nil {
            headers.add("transfer-encoding", "chunked")
        }
        let query = head.query.isEmpty ? "" : "?" + head.query
        var text = ByteBuffer(string: "\(head.method) \(head.path)\(query) HTTP/1.1\r\n")
        text.writeFields(headers)
        try self.init(text, from: origin)
    }

    private init(
        _ head: ByteWindow, local: ByteWindow, forwarded: ByteWindow, text: inout HeadWriter
    ) throws {
        var lines = head
        var version = lines.takeLine()
        let method = version.take(until: .space)
        var target = version.take(until: .space)
        let isHTTP10 = try version.isHTTP10()
        guard method.isToken, target.allSatisfy({ $0 > .space && $0 != 0x7f }),
            target.find(UInt8(ascii: "#")) == nil
        else { throw Refusal(400, "invalid request line") }
        guard !method.equals("connect") else { throw Refusal(405, "CONNECT is not supported") }
        let named = target.first == .slash ? nil : try Self.takeAuthority(&target)
        let rawPath = target.part(to: target.find(UInt8(ascii: "?")))
        guard let path = RequestPath(rawPath.isEmpty ? [.slash] : rawPath.bytes) else {
            throw Refusal(400, "invalid path")
        }

        text.write(method)
        if rawPath.isEmpty { text.write(" /") } else { text.write(" ") }
        text.write(target)
        text.write(" HTTP/1.1\r\n")
        let fields = try FieldSection(lines, isRequest: true, copyingTo: &text)
        guard isHTTP10 || fields.host != nil else { throw Refusal(400, "missing Host") }
        if isHTTP10, fields.isChunked { throw Refusal(400, "Transfer-Encoding in HTTP/1.0") }
        let authority = named ?? fields.host ?? local
        text.write("Host: ")
        text.write(authority)
        text.write("\r\nX-Forwarded-Host: ")
        text.write(authority)
        text.write(forwarded)
        if let length = fields.contentLength { text.writeContentLength(length) }
        if fields.isChunked { text.write("Transfer-Encoding: chunked\r\n") }
        let framing: Framing = fields.isChunked ? .chunked : .length(fields.contentLength ?? 0)
        // After a switch in the middle of a chunked body, the framing would be unknown.
        let offer: String? =
            fields.saysUpgrade && !fields.isChunked ? fields.upgrade.flatMap(Upgrade.offer) : nil
        if let offer { text.write(Upgrade.fields(offer)) }
        text.write("\r\n")

        self.text = text.text
        self.path = path.normal
        literalPath = path.literal
        upgrade = offer
        self.framing = framing
        self.isHTTP10 = isHTTP10
        host = try Self.hostName(authority)
        isHead = method.equals("HEAD") { $0 }
        if !isHead, method.equals("head") { throw Refusal(400, "methods are case-sensitive") }
        isIdempotent =
            method.equals("get") || method.equals("head") || method.equals("put")
            || method.equals("delete") || method.equals("options")
        keepsAlive = !fields.saysClose && (!isHTTP10 || fields.saysKeepAlive)
        expectsContinue = fields.expectsContinue && !isHTTP10
        acceptsTrailers = fields.acceptsTrailers
        subject = fields.guardedPath.map { AuthenticationSubject(headerValue: $0.bytes) }
        if path.needsNormalForm { forwardNormalPath() }
    }

    package var isUpgrade: Bool { upgrade != nil }
    package var isAmbiguous: Bool { literalPath != nil }

    /// For routing only: the request as a backend reads it that does not normalize its path.
    var readLiterally: RequestHead? {
        guard let literalPath else { return nil }
        var other: RequestHead = self
        other.path = literalPath
        return other
    }

    /// Replaces the path in `text`, and keeps the query.
    mutating func forwardNormalPath() {
        literalPath = nil
        let encoded: String = RequestPath.encoded(path)
        text = text.withWindow { window in
            var rest: ByteWindow = window
            var result = ByteBuffer(string: "\(rest.take(until: .space).string) \(encoded)")
            let end: Int? = rest.firstIndex { $0 == .space || $0 == UInt8(ascii: "?") }
            result.write(rest.part(from: end ?? 0))
            return result
        }
    }

    /// Reduces `http://host/path` to its path.
    private static func takeAuthority(_ target: inout ByteWindow) throws -> ByteWindow {
        let scheme = target.take(until: .slash)
        guard scheme.equals("http:") || scheme.equals("https:"), target.first == .slash else {
            throw Refusal(400, "invalid request target")
        }
        let rest = target.part(from: 1)
        let end = rest.firstIndex { $0 == .slash || $0 == UInt8(ascii: "?") } ?? rest.count
        target = rest.part(from: end)
        return rest.part(to: end)
    }

    private static func hostName(_ authority: ByteWindow) throws -> String {
        let isIPv6 = authority.first == UInt8(ascii: "[")
        let end = isIPv6 ? authority.find(UInt8(ascii: "]")).map { $0 + 1 } : authority.find(.colon)
        var name = authority.part(to: end)
        var isValid = name.isToken
        if isIPv6, let end { isValid = IPAddress(name.part(from: 1, to: end - 1).string) != nil }
        let port = authority.part(from: name.count)
        guard isValid, port.isEmpty || port[0] == .colon,
            port.count <= 1 || port.part(from: 1).number(radix: 10) != nil
        else { throw Refusal(400, "invalid Host") }
        if name.last == UInt8(ascii: ".") { name = name.part(to: name.count - 1) }
        return name.allSatisfy { $0 == $0.lowered } ? name.string : name.string.lowercased()
    }

    package var method: String { text.withWindow { $0.part(to: $0.find(.space)).string } }

    package var target: String {
        text.withWindow { window in
            var rest: ByteWindow = window
            _ = rest.take(until: .space)
            return rest.take(until: .space).string
        }
    }

    package mutating func apply(_ changes: HeaderChanges) {
        // The empty line goes after the new fields.
        text.moveWriterIndex(to: text.writerIndex - 2)
        text.apply(changes)
        text.writeStaticString("\r\n")
    }

    /// Sets fields that a backend trusts. No spelling of `names` that the client sent remains.
    package mutating func replace(_ names: [String], with headers: HTTPHeaders) {
        text.moveWriterIndex(to: text.writerIndex - 2)
        text.removeFields(alike: names)
        text.writeFields(headers)
        text.writeStaticString("\r\n")
    }

    package mutating func removeAuthorization() { text.removeFields { $0 == "authorization" } }

    package mutating func setTarget(_ target: String) {
        text = text.withWindow { window in
            var rest: ByteWindow = window
            var result = ByteBuffer(
                string: "\(rest.take(until: .space).string) \(target) ")
            _ = rest.take(until: .space)
            result.write(rest)
            return result
        }
    }

    package var http2Request: HTTPClientRequest {
        text.withWindow { window in
            var lines = window
            var line = lines.takeLine()
            var headers = HTTPHeaders(lines: lines)
            if acceptsTrailers { headers.add("te", "trailers") }
            let method = line.take(until: .space).string
            return HTTPClientRequest(
                method: method, target: line.take(until: .space).string, headers: headers,
                authority: headers["host"])
        }
    }
}

extension ByteWindow {
    /// Throws for anything but the two versions of HTTP/1.
    func isHTTP10() throws -> Bool {
        if equals("HTTP/1.1", folding: { $0 }) { return false }
        if equals("HTTP/1.0", folding: { $0 }) { return true }
        throw Refusal(400, "expected HTTP/1.0 or HTTP/1.1")
    }
}
