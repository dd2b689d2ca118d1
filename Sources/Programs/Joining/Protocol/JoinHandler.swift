import Basics
import Documents
import HTTP
import Objects
import Settings
import Store

/// Stands before the API server's handler, because a joining host is not yet a user of the API.
struct JoinHandler: HTTPHandler {
    private static let bodyBytesMax: Int = 64 << 10

    let service: JoinService
    let next: any HTTPHandler

    func handle(
        _ head: HTTPRequestHead, _ stream: any HTTPServerStream
    ) -> any HTTPRequestReceiver {
        var head: HTTPRequestHead = head
        if let peer = head.peer, service.isRevoked(peer) { head.peer = nil }
        guard head.method == "POST", head.path.hasPrefix(JoinRoute.prefix),
            let route = JoinRoute(rawValue: String(head.path.dropFirst(JoinRoute.prefix.count)))
        else { return next.handle(head, stream) }
        let handler = AsyncHTTPHandler(bodyBytesMax: Self.bodyBytesMax) { request, writer in
            let headers: HTTPHeaders = ["content-type": "application/json"]
            do {
                if request.isTooLarge { throw rejection(413, "the request is too large") }
                let body: Bytes = try await service.answer(route, request)
                writer.respond(status: 200, headers: headers, body: body)
            } catch {
                let message: String = (error as? StoreError)?.message ?? "\(error)"
                let failure: APIError = error as? APIError ?? rejection(503, message)
                writer.respond(status: failure.code, headers: headers, body: failure.status.bytes())
            }
        }
        return handler.handle(head, stream)
    }
}
