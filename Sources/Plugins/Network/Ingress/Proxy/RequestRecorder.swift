public import Basics
import IngressRoutes
public import Logging
import Reconciling

/// Counts finished requests by route, and writes the access log.
public final class RequestRecorder: MetricSource {
    struct Request {
        let head: RequestHead
        let client: IPAddress?
        let route: RouteName
        let endpoint: Endpoint?
        let status: Int
        let responseBytes: Int
        let start: MonotonicTime
    }

    private struct Series {
        let durations: Histogram = Histogram([0.005, 0.025, 0.1, 0.25, 1, 2.5, 10, 60])
        /// By the first digit of the status.
        var counts: [Int: Int] = [:]
        var responseBytes: Int = 0
    }

    private struct State {
        var routes: [String: Set<RouteName>] = [:]
        var gatewayRoutes: [ObjectReference: Set<RouteName>] = [:]
        /// Of all those.
        var gatewayNames: Set<RouteName> = []
        var series: [RouteName: Series] = [:]
        var lines: [String] = []
        var lineBytes: Int = 0
        var dropped: Int = 0
    }

    /// Between two calls of `flush`.
    private static let lineBytesMax: Int = 16 << 20

    private let accessLog: Logger?
    private let state: Locked<State> = Locked(State())

    /// Without `accessLog` it only counts.
    public init(accessLog: Logger?) { self.accessLog = accessLog }

    /// Forgets the routes that have gone.
    func follow(_ routes: NamespaceRoutes) {
        let backends: [Backend] = routes.hosts.values.joined().map(\.backend)
        let names = Set(backends.map(\.route) + backends.compactMap(\.canary?.backend.route))
            .subtracting([RouteName()])
        state.withLock { state in
            for gone in state.routes[routes.namespace, default: []].subtracting(names) {
                state.series[gone] = nil
            }
            state.routes[routes.namespace] = names.isEmpty ? nil : names
        }
    }

    func follow(route: ObjectReference, names: Set<RouteName>) {
        state.withLock { state in
            for gone in state.gatewayRoutes[route, default: []].subtracting(names) {
                state.series[gone] = nil
                state.gatewayNames.remove(gone)
            }
            state.gatewayRoutes[route] = names.isEmpty ? nil : names
            state.gatewayNames.formUnion(names)
        }
    }

    func record(_ request: Request) {
        let end: MonotonicTime = .now()
        let line: String? = accessLog == nil ? nil : Self.line(request, end: end)
        state.withLock { state in
            let isKnown: Bool =
                state.routes[request.route.namespace]?.contains(request.route) == true
                || state.gatewayNames.contains(request.route)
            let name: RouteName = isKnown ? request.route : RouteName()
            var series: Series = state.series.removeValue(forKey: name) ?? Series()
            series.durations.observe(from: request.start, to: end)
            series.counts[request.status / 100, default: 0] += 1
            series.responseBytes &+= request.responseBytes
            state.series[name] = series
            guard let line else { return }
            state.lineBytes += line.utf8.count
            if state.lineBytes > Self.lineBytesMax {
                state.dropped += 1
            } else {
                state.lines.append(line)
            }
        }
    }

    /// Writes the waiting lines. It may block, so no event loop calls it.
    func flush() {
        let (lines, dropped) = state.withLock { state in
            defer { (state.lines, state.lineBytes, state.dropped) = ([], 0, 0) }
            return (state.lines, state.dropped)
        }
        for line in lines { accessLog?.info(line) }
        if dropped > 0 { accessLog?.warning("the access log left out \(dropped) requests") }
    }

    /// The query is left out, because it often holds credentials.
    private static func line(_ request: Request, end: MonotonicTime) -> String {
        let path: String = PercentCoding.encode(request.head.path.prefix(1_024)) {
            $0 == .slash || PercentCoding.isUnreserved($0)
        }
        let route: RouteName = request.route
        let name: String = route.ingress.isEmpty ? "-" : "\(route.namespace)/\(route.ingress)"
        return "request client=\(request.client?.description ?? "-") "
            + "method=\(request.head.method.prefix(32)) host=\(request.head.host.prefix(256)) "
            + "path=\(path) status=\(request.status) bytes=\(request.responseBytes) "
            + "ms=\(end.milliseconds(since: request.start)) "
            + "\(route.kind)=\(name) "
            + "endpoint=\(request.endpoint?.description ?? "-")"
    }

    public func write(to text: inout MetricsText) {
        for (name, series) in state.withLock({ Array($0.series) }) {
            let labels: String = [
                ("namespace", name.namespace), (name.kind, name.ingress), ("service", name.service),
            ].map { "\($0)=\"\(PercentCoding.encode($1))\"" }.joined(separator: ",")
            for (digit, count) in series.counts {
                text.sample(
                    "martlet_ingress_requests_total", .counter, "Requests that have ended.",
                    labels: labels + ",status=\"\(digit)xx\"", value: "\(count)")
            }
            text.sample(
                "martlet_ingress_response_bytes_total", .counter, "Bytes of the backends' bodies.",
                labels: labels, value: "\(series.responseBytes)")
            text.histogram(
                "martlet_ingress_request_duration_seconds",
                "From a request's head to the end of its response.", labels: labels,
                series.durations)
        }
    }
}
