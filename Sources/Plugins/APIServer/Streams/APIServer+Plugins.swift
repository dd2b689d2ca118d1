public import HTTP
import Identity
import Objects
import Streams

extension APIServer {
    /// Serves the server's own plugin process, which needs no credentials: connections to pods and
    /// Services, and pod metrics. Everything else goes to `store`.
    public func pluginHandler(store: any HTTPHandler) -> any HTTPHandler {
        let metrics = AsyncHTTPHandler(bodyBytesMax: 0) { request, writer in
            do throws(APIError) {
                let info = RequestInfo(
                    method: "GET", path: request.head.path, query: QueryParameters(""))
                guard let api: AggregatedAPI = try self.aggregatedAPI(for: info) else {
                    return try await self.usage.respond(request.head).send(to: writer)
                }
                try await api.forward(
                    request, info, as: .system("horizontal-pod-autoscaler"), writer)?.send(
                        to: writer)
            } catch {
                APIResponse(error).send(to: writer)
            }
        }
        return StreamRouter(fallback: MethodRouter(get: metrics, other: store)) { request in
            guard let backend = Backend(route: request.route) else { throw APIError.unknownPath }
            let stream: ByteStream = try await BackendResolver(
                cache: self.cache, tunnels: self.tunnels
            ).dial(backend)
            await request.accept().splice(to: stream)
        }
    }
}

private struct MethodRouter: HTTPHandler {
    let get: any HTTPHandler
    let other: any HTTPHandler

    func handle(_ head: HTTPRequestHead, _ stream: any HTTPServerStream) -> any HTTPRequestReceiver
    {
        beginning(head)(stream)
    }

    func beginning(_ head: HTTPRequestHead) -> HTTPRequestBeginning {
        (head.method == "GET" ? get : other).beginning(head)
    }
}
