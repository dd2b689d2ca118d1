import Basics
import HTTP
import History
import Identity
import NIOCore

/// Parts the two protocols of the API port: gRPC is the store, for node agents; the rest is REST.
struct APIHandler: HTTPHandler {
    private let server: APIServer
    private let gate: (any HTTPHandler)?

    init(server: APIServer, gate: (any HTTPHandler)?) {
        self.server = server
        self.gate = gate
    }

    func handle(
        _ head: HTTPRequestHead, _ stream: any HTTPServerStream
    ) -> any HTTPRequestReceiver {
        guard head.headers.first("content-type")?.hasPrefix("application/grpc") == true else {
            guard head.isHTTP2 ? stream.isBodyless : head.endsRequest else {
                return BodyCollector(head, stream, server)
            }
            let exchange = Exchange(HTTPRequest(head: head), stream, server)
            exchange.start()
            return exchange
        }
        let user: UserInfo = Identity(head.peer).info
        if let gate, user.nodeName != nil || user.networkHost != nil {
            return gate.handle(head, stream)
        }
        let status = GRPCStatus(.permissionDenied, "etcdserver: permission denied")
        stream.respond(
            status: 200,
            headers: [
                "content-type": "application/grpc", "grpc-status": String(status.code.rawValue),
                "grpc-message": status.message,
            ], body: nil)
        return Discard(stream: stream)
    }

    /// The rest of a request whose head decides its answer.
    private final class Discard: HTTPRequestReceiver {
        private let stream: any HTTPServerStream
        init(stream: any HTTPServerStream) { self.stream = stream }
        func receive(_ bytes: ByteBuffer) { stream.consumed(bytes.readableBytes) }
        func receiveEnd() {}
        func cancelled() {}
    }
}

/// Starts an exchange when the body is complete or too large.
private final class BodyCollector: HTTPRequestReceiver {
    private let stream: any HTTPServerStream
    private let server: APIServer
    private var request: HTTPRequest
    private var exchange: Exchange?

    init(_ head: HTTPRequestHead, _ stream: any HTTPServerStream, _ server: APIServer) {
        (self.stream, self.server, request) = (stream, server, HTTPRequest(head: head))
        check(length: head.headers.first("content-length").flatMap { Int($0) } ?? 0)
    }

    func receive(_ bytes: ByteBuffer) {
        stream.consumed(bytes.readableBytes)
        check(length: request.body.count + bytes.readableBytes)
        if exchange == nil { request.body.append(contentsOf: bytes.readableBytesView) }
    }

    func receiveEnd() {
        guard exchange == nil else { return }
        let made = Exchange(request, stream, server)
        exchange = made
        made.start()
    }

    func cancelled() { exchange?.cancelled() }

    private func check(length: Int) {
        guard length > Limits.apiBodyBytesMax else { return }
        if request.head.path == HistoryRequest.restorePath,
            length <= HistoryRequest.restoreBytesMax,
            request.head.peer?.organizations.contains(UserInfo.mastersGroup) == true
        {
            return
        }
        (request.body, request.isTooLarge) = ([], true)
        receiveEnd()
    }
}

extension HTTPRequestHead {
    /// Whether no body follows this head over HTTP/1.1.
    var endsRequest: Bool {
        headers.first("content-length") == nil && headers.first("transfer-encoding") == nil
    }
}
