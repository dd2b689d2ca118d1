import HTTP
import IngressRoutes
import NIOCore
import NIOHTTP1

extension ResponseHead {
    /// For a response of an HTTP/2 backend, or of the proxy itself.
    init(status: Int, headers: HTTP.HTTPHeaders, isComplete: Bool, answersHead: Bool) throws {
        let reason: String = HTTPResponseStatus(statusCode: status).reasonPhrase
        var text = ByteBuffer(string: "HTTP/1.1 \(status) \(reason)\r\n")
        text.writeFields(headers)
        try self.init(text, answersHead: answersHead)
        self.isComplete = isComplete
    }
}
