import Basics
public import HTTP
import LocalStore
import NIOCore
import Store

/// What the store's client port answers: gRPC, and etcd's few plain pages.
public struct EtcdPort: HTTPHandler {
    private let router: GRPCRouter
    private let store: any Store
    private let admin: (any StoreAdmin)?
    private let counts: EtcdPortMetrics
    private let metrics: [any MetricSource]
    /// Whether clients are served, or only those who look after the server.
    private var servesClients = true

    /// - Parameter metrics: What `/metrics` shows beside the port's own counts.
    init(
        router: GRPCRouter, store: any Store, admin: (any StoreAdmin)?, counts: EtcdPortMetrics,
        metrics: [any MetricSource]
    ) {
        self.router = router
        self.store = store
        self.admin = admin
        self.counts = counts
        self.metrics = metrics
    }

    /// The same port's pages without its services, as etcd's `--listen-metrics-urls` has them.
    public var pagesOnly: EtcdPort {
        var pages = self
        pages.servesClients = false
        return pages
    }

    public func beginning(_ head: HTTPRequestHead) -> HTTPRequestBeginning {
        if servesClients, head.headers.first("content-type")?.hasPrefix("application/grpc") == true
        {
            return router.beginning(head)
        }
        return { handle(head, $0) }
    }

    public func handle(
        _ head: HTTPRequestHead, _ stream: any HTTPServerStream
    ) -> any HTTPRequestReceiver {
        if servesClients {
            if head.headers.first("content-type")?.hasPrefix("application/grpc") == true {
                return router.handle(head, stream)
            }
            if let path = Self.gatewayPath(head.path) { return gateway(path, head, stream) }
        }
        guard head.method == "GET" || head.method == "HEAD" else {
            answer(stream, 405, "text/plain", "Method Not Allowed\n")
            return IgnoringReceiver(stream)
        }
        let pages = HealthPages(
            store: store, admin: admin, counts: counts,
            isLiveness: HealthPages.asksForLiveness(head))
        if let checks = pages.checks(of: head.path) {
            pages.run(checks, head, stream)
            return IgnoringReceiver(stream)
        }
        switch head.path {
        case "/health": pages.health(head, stream)
        case "/version":
            let version = EtcdAPI.etcdVersion
            answer(
                stream, 200, "application/json",
                "{\"etcdserver\":\"\(version)\",\"etcdcluster\":\"\(version)\","
                    + "\"storage\":\"\(version)\"}")
        case "/metrics": page(stream)
        default: answer(stream, 404, "text/plain", "404 page not found\n")
        }
        return IgnoringReceiver(stream)
    }

    /// As in etcd, clients of the time of its version 3.3 are served under the name of then.
    private static func gatewayPath(_ path: String) -> String? {
        let old = "/v3beta/"
        if path.hasPrefix(old) { return "/v3/" + path.dropFirst(old.count) }
        return path.hasPrefix("/v3/") ? path : nil
    }

    /// etcd's JSON gateway: the same methods, with JSON instead of protobuf.
    private func gateway(
        _ path: String, _ head: HTTPRequestHead, _ stream: any HTTPServerStream
    ) -> any HTTPRequestReceiver {
        guard let route = GatewayRoute.all[path] else {
            stream.answer(404, GRPCStatus(.notFound, "Not Found").json)
            return IgnoringReceiver(stream)
        }
        guard head.method == "POST" else {
            stream.answer(405, GRPCStatus(.unimplemented, "Method Not Allowed").json)
            return IgnoringReceiver(stream)
        }
        return GatewayReceiver(route, head, stream, router)
    }

    private func answer(
        _ stream: any HTTPServerStream, _ status: Int, _ type: String, _ text: String
    ) {
        let body = ByteBuffer(string: text)
        stream.respond(
            status: status,
            headers: ["content-type": type, "content-length": "\(body.readableBytes)"], body: body)
    }

    private func page(_ stream: any HTTPServerStream) {
        let text = MetricsText(of: metrics + [counts]).text
        answer(stream, 200, "text/plain; version=0.0.4; charset=utf-8", text)
    }
}
