public import HTTP
import Identity
import Objects
import Streams
import Views

extension APIServer {
    /// Serves the server's own plugin process, which needs no credentials: connections to pods and
    /// Services, pod metrics and aggregated APIs. Everything else goes to `store`.
    public func pluginHandler(store: any HTTPHandler) -> any HTTPHandler {
        let api = AsyncHTTPHandler(bodyBytesMax: 1 << 20) { request, writer in
            do throws(APIError) {
                try await self.respondToPlugin(request, writer)?.send(to: writer)
            } catch {
                APIResponse(error).send(to: writer)
            }
        }
        return StreamRouter(fallback: PathRouter(api: api, other: store)) { request in
            guard let backend = Backend(route: request.route) else { throw APIError.unknownPath }
            let stream: ByteStream = try await BackendResolver(
                cache: self.cache, tunnels: self.tunnels
            ).dial(backend)
            await request.accept().splice(to: stream)
        }
    }

    private func respondToPlugin(_ request: HTTPRequest, _ writer: HTTPResponseWriter)
        async throws(APIError) -> APIResponse?
    {
        let head: HTTPRequestHead = request.head
        let info = RequestInfo(method: head.method, path: head.path, query: QueryParameters(""))
        if let api: AggregatedAPI = try aggregatedAPI(for: info) {
            let isMetric: Bool = api.spec.group.hasSuffix(UsageKinds.group)
            let user: String = isMetric ? "horizontal-pod-autoscaler" : "generic-garbage-collector"
            return try await api.forward(request, info, as: .system(user), writer)
        }
        if info.group == UsageKinds.group { return try await usage.respond(head) }
        // A 404 would tell the garbage collector that an owner is gone.
        throw .serviceUnavailable("no APIService serves \(head.path)")
    }
}

private struct PathRouter: HTTPHandler {
    let api: any HTTPHandler
    let other: any HTTPHandler

    func handle(_ head: HTTPRequestHead, _ stream: any HTTPServerStream) -> any HTTPRequestReceiver
    {
        let begin: HTTPRequestBeginning = beginning(head)
        return begin(stream)
    }

    func beginning(_ head: HTTPRequestHead) -> HTTPRequestBeginning {
        (head.path.hasPrefix("/apis/") ? api : other).beginning(head)
    }
}
