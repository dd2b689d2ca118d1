import Basics
import HTTP
import NIOCore
import Objects

/// Long responses, which go out as fast as the client reads them.
extension APIResponse {
    static let partBytes: Int = 256 << 10
    /// Of the text before it is indented, which can make it some 50 times as long.
    private static let indentedPartBytes: Int = 16 << 10
    /// As upstream. A list that has a remainder begins with more than this.
    static let uncompressedBytesMax: Int = 128 << 10

    /// Sends all of the response. Encoding and compression leave the event loop.
    /// `writer` is that of `stream`.
    func stream(to writer: HTTPResponseWriter, on stream: any HTTPServerStream)
        async throws(APIError)
    {
        if isOnePiece { return send(to: writer) }
        if let rest: ListRemainder = remainder?.value, !isCompressed, !isIndented {
            return try await sendList(rest, to: writer, on: stream)
        }
        try await offLoop { () async throws(APIError) in try await sendInParts(to: writer) }
    }

    /// Moves the remainder into the body.
    mutating func gather() async throws(APIError) {
        var rest: ListRemainder? = remainder.take()?.value
        while let piece: [EncodedPart] = try await rest?.next() {
            for part in piece { part.append(to: &body) }
        }
    }

    /// Fills the transport's buffers on the core that encrypts them, and leaves it for each batch.
    private func sendList(
        _ remainder: ListRemainder, to writer: HTTPResponseWriter, on stream: any HTTPServerStream
    ) async throws(APIError) {
        writer.start(status: status, headers: allHeaders)
        var rest: ListRemainder = remainder
        var buffers: [ByteBuffer]? = [ByteBuffer(bytes: body)]
        while buffers != nil {
            guard !writer.isCancelled else { return writer.abort() }
            for buffer in buffers.take() ?? [] { stream.send(buffer) }
            // The writer would copy the bytes, so it only waits for the client.
            do { try await writer.write([]) } catch { return writer.abort() }
            buffers = try await rest.next()?.buffers
        }
        writer.finish()
    }

    private func sendInParts(to writer: HTTPResponseWriter) async throws(APIError) {
        var headers: HTTPHeaders = allHeaders
        var gzip: GzipStream?
        if isCompressed {
            gzip = GzipStream()
            headers.set("content-encoding", "gzip")
            headers.add("vary", "Accept-Encoding")
        }
        writer.start(status: status, headers: headers)
        var (start, rest): (ArraySlice<UInt8>, ListRemainder?) = (body[...], remainder?.value)
        var indenter: JSONIndenter? =
            isIndented && contentType == "application/json" ? JSONIndenter() : nil
        let size: Int = indenter == nil ? Self.partBytes : Self.indentedPartBytes
        var isLast: Bool = false
        while !isLast {
            var part: Bytes? =
                start.isEmpty
                ? try await rest?.next().map(Bytes.init(joining:)) : Bytes(start.prefix(size))
            (start, isLast) = (start.dropFirst(size), part == nil)
            if let whole: Bytes = part, indenter != nil {
                if whole.count > size { start = whole.dropFirst(size) }
                part = indenter?.indent(Bytes(whole.prefix(size)))
            }
            let bytes: Bytes = gzip?.compress(part ?? [], isLast: isLast) ?? part ?? []
            do {
                if !bytes.isEmpty { try await writer.write(bytes) }
            } catch {
                return writer.abort()
            }
            // Compressed parts are too small to make the writer wait.
            if isCompressed { await Task.yield() }
        }
        writer.finish()
    }
}

extension HTTPHeaders {
    var acceptsGzip: Bool {
        all("accept-encoding").flatMap { $0.fields(separator: ",") }.contains {
            let parts: [String] = $0.fields(separator: ";").map { trimmed($0[...]).lowercased() }
            return parts.first == "gzip"
                && !parts.contains { $0.hasPrefix("q=") && Double($0.dropFirst(2)) == 0 }
        }
    }
}
