import HTTP
import Identity
import NIOCore

/// Parts the two protocols of the API port: gRPC is the store, for node agents; the rest is REST.
struct APIHandler: HTTPHandler {
    private let api: AsyncHTTPHandler
    private let server: APIServer
    private let gate: (any HTTPHandler)?

    init(api: AsyncHTTPHandler, server: APIServer, gate: (any HTTPHandler)?) {
        self.api = api
        self.server = server
        self.gate = gate
    }

    func handle(
        _ head: HTTPRequestHead, _ stream: any HTTPServerStream
    ) -> any HTTPRequestReceiver {
        guard head.headers.first("content-type")?.hasPrefix("application/grpc") == true else {
            if server.answerGet(head, stream) { return Discard(stream: stream) }
            return api.handle(head, stream)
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
