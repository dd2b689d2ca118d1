import HTTP
package import IngressRoutes
package import NIOCore
import NIOHTTP1

/// A checked response head without the fields that belong to one connection.
package struct ResponseHead {
    /// The HTTP/1.1 status line and fields, without the empty line.
    package private(set) var text: ByteBuffer
    package let status: Int
    package let framing: Framing
    let keepsAlive: Bool
    /// With status 101, the protocols that follow.
    let upgrade: String?
    private(set) var hasDate: Bool
    /// No body or trailers follow. gRPC reports errors so, and needs them in one HTTP/2 frame.
    private(set) var isComplete: Bool

    package init(_ head: ByteBuffer, answersHead: Bool) throws {
        self = try head.withWindow { try ResponseHead(window: $0, answersHead: answersHead) }
    }

    init(status: Int, headers: HTTP.HTTPHeaders, isComplete: Bool, answersHead: Bool) throws {
        let reason = HTTPResponseStatus(statusCode: status).reasonPhrase
        var text = ByteBuffer(string: "HTTP/1.1 \(status) \(reason)\r\n")
        text.writeFields(headers)
        try self.init(text, answersHead: answersHead)
        self.isComplete = isComplete
    }

    private init(window: ByteWindow, answersHead: Bool) throws {
        var lines = window
        var line = lines.takeLine()
        let isHTTP10 = try line.take(until: .space).isHTTP10()
        let code = line.part(to: line.find(.space))
        guard code.count == 3, let status = code.number(radix: 10), status >= 100, line.isFieldValue
        else { throw Refusal(502, "invalid status line") }
        var text = ByteBufferAllocator().buffer(capacity: window.count + 16)
        text.writeStaticString("HTTP/1.1 ")
        text.write(line)
        text.writeStaticString(line.count == 3 ? " \r\n" : "\r\n")
        let fields = try FieldSection(lines, isRequest: false, copyingTo: &text)
        let hasNoContent = status < 200 || status == 204
        if let length = fields.contentLength, !hasNoContent { text.writeContentLength(length) }
        if !fields.hasServer { text.writeStaticString("Server: martlet\r\n") }
        hasDate = fields.hasDate
        upgrade = status == 101 ? fields.upgrade?.string : nil
        if status == 101 {
            guard fields.upgrade != nil else { throw Refusal(502, "status 101 without Upgrade") }
            framing = .untilClose
        } else if answersHead || hasNoContent || status == 304 {
            framing = .length(0)
        } else if let length = fields.contentLength {
            framing = .length(length)
        } else {
            framing = fields.isChunked ? .chunked : .untilClose
        }
        self.text = text
        self.status = status
        // Some servers send a body for HEAD. It must not be read as the next client's response.
        keepsAlive = !answersHead && !fields.saysClose && (!isHTTP10 || fields.saysKeepAlive)
        isComplete = framing == .length(0)
    }

    /// The added CORS fields replace the backend's, because browsers reject duplicates.
    func adding(_ headers: HTTP.HTTPHeaders) -> ResponseHead {
        var head: ResponseHead = self
        head.text.removeFields { $0.hasPrefix("access-control-") && headers[$0] != nil }
        head.text.writeFields(headers)
        return head
    }

    mutating func apply(_ changes: HeaderChanges) {
        text.apply(changes)
        if changes.added["date"] != nil { hasDate = true }
    }

    /// A proxy dates a response that has no date (RFC 9110, 6.6.1).
    func dated(_ date: @autoclosure () -> String) -> ResponseHead {
        guard !hasDate else { return self }
        var head: ResponseHead = self
        head.text.writeStaticString("Date: ")
        head.text.writeString(date())
        head.text.writeStaticString("\r\n")
        return head
    }

    var http2Headers: HTTP.HTTPHeaders {
        text.withWindow { window in
            var lines = window
            _ = lines.takeLine()
            return HTTP.HTTPHeaders(lines: lines)
        }
    }
}
