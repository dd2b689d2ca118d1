package import struct HTTP.HTTPHeaders
package import struct NIOCore.ByteBuffer

/// A checked response head without the fields that belong to one connection.
package struct ResponseHead {
    /// The HTTP/1.1 status line and fields, without the empty line.
    package private(set) var text: ByteBuffer
    package let status: Int
    package let framing: Framing
    package let keepsAlive: Bool
    /// With status 101, the protocols that follow.
    package let upgrade: String?
    package private(set) var hasDate: Bool
    /// No body or trailers follow. gRPC reports errors so, and needs them in one HTTP/2 frame.
    package var isComplete: Bool

    package init(_ head: ByteBuffer, answersHead: Bool) throws {
        self = try head.withWindow { window in
            try HeadWriter.rewriting(window) {
                try ResponseHead(window, answersHead: answersHead, text: &$0)
            }
        }
    }

    private init(_ window: ByteWindow, answersHead: Bool, text: inout HeadWriter) throws {
        var lines = window
        var line = lines.takeLine()
        let isHTTP10 = try line.take(until: .space).isHTTP10()
        let code = line.part(to: line.find(.space))
        guard code.count == 3, let status = code.number(radix: 10), status >= 100, line.isFieldValue
        else { throw Refusal(502, "invalid status line") }
        text.write("HTTP/1.1 ")
        text.write(line)
        if line.count == 3 { text.write(" ") }
        text.write("\r\n")
        let fields = try FieldSection(lines, isRequest: false, copyingTo: &text)
        let hasNoContent = status < 200 || status == 204
        if let length = fields.contentLength, !hasNoContent { text.writeContentLength(length) }
        if !fields.hasServer { text.write("Server: martlet\r\n") }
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
        self.text = text.text
        self.status = status
        // Some servers send a body for HEAD. It must not be read as the next client's response.
        keepsAlive = !answersHead && !fields.saysClose && (!isHTTP10 || fields.saysKeepAlive)
        isComplete = framing == .length(0)
    }

    /// The added CORS fields replace the backend's, because browsers reject duplicates.
    package func adding(_ headers: HTTPHeaders) -> ResponseHead {
        var head: ResponseHead = self
        head.text.removeFields { $0.hasPrefix("access-control-") && headers[$0] != nil }
        head.text.writeFields(headers)
        return head
    }

    package mutating func apply(_ changes: HeaderChanges) {
        text.apply(changes)
        if changes.added["date"] != nil { hasDate = true }
    }

    /// A proxy dates a response that has no date (RFC 9110, 6.6.1).
    package func dated(_ date: @autoclosure () -> String) -> ResponseHead {
        guard !hasDate else { return self }
        var head: ResponseHead = self
        head.text.writeStaticString("Date: ")
        head.text.writeString(date())
        head.text.writeStaticString("\r\n")
        return head
    }

    package var http2Headers: HTTPHeaders {
        text.withWindow { window in
            var lines = window
            _ = lines.takeLine()
            return HTTPHeaders(lines: lines)
        }
    }
}
