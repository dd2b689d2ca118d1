import Basics
import Kinds
import Objects

/// Counters behind `/metrics`, in upstream's names.
final class Metrics: MetricSource {
    private struct Key: Hashable {
        var verb: String
        var group: String
        var version: String
        var resource: String
        var subresource: String
        var scope: String
        var code: Int
        var isStream: Bool

        func hash(into hasher: inout Hasher) {
            hasher.combine(resource)
            hasher.combine(code &* 16 &+ verb.utf8.count)
        }

        /// False once the definition of its kind has stopped serving it.
        var isServed: Bool {
            resource.isEmpty || Kinds.find(group: group, version: version, plural: resource) != nil
        }

        /// Labels in the order of the exposition.
        var labels: String {
            let target: String = "group=\"\(group)\",resource=\"\(resource)\",scope=\"\(scope)\""
            return "code=\"\(code)\",\(target),subresource=\"\(subresource)\","
                + "verb=\"\(verb)\",version=\"\(version)\""
        }
    }

    /// The standard recording rules select the bounds 1, 5 and 30.
    private static let bounds: [Double] = [
        0.001, 0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 1, 2, 5, 10, 30, 60,
    ]
    private static let verbs: [String: String] = [
        "get": "GET", "list": "LIST", "watch": "WATCH", "create": "POST", "post": "POST",
        "update": "PUT", "put": "PUT", "patch": "PATCH", "delete": "DELETE",
        "deletecollection": "DELETE", "head": "HEAD",
    ]

    private let durations: Locked<[Key: Histogram]> = Locked([:])
    /// That of the kind registry when a new series last displaced the outdated ones.
    private let sweptGeneration: Locked<Int> = Locked(0)
    private let watches: Gauge = Gauge()
    private let inflight: Gauge = Gauge()

    func requestStarted() { inflight.add(1) }
    func watchStarted() { watches.add(1) }
    func watchEnded() { watches.add(-1) }

    func requestEnded(_ durations: Histogram, started: MonotonicTime) {
        durations.observe(from: started, to: MonotonicTime.now())
        inflight.add(-1)
    }

    /// Labels come from fixed sets, so clients cannot add series or break the syntax.
    func durations(_ info: RequestInfo, isKnown: Bool, code: Int) -> Histogram {
        let isKnown: Bool = isKnown && Subresource(rawValue: info.subresource) != nil
        var verb: String = Self.verbs[info.verb] ?? "OTHER"
        if info.subresource == "log" || info.connection != nil { verb = "CONNECT" }
        var scope: String = info.namespace.isEmpty ? "cluster" : "namespace"
        if !info.name.isEmpty || verb == "POST" { scope = "resource" }
        let key = Key(
            verb: verb, group: isKnown ? info.group : "", version: isKnown ? info.version : "",
            resource: isKnown ? info.resource : "", subresource: isKnown ? info.subresource : "",
            scope: isKnown ? scope : "", code: code,
            isStream: verb == "WATCH" || verb == "CONNECT")
        return durations.withLock { all in
            if let known: Histogram = all[key] { return known }
            // A server that nobody scrapes must forget them too.
            let generation: Int = Kinds.registry.generation
            if sweptGeneration.withLock({ exchange(&$0, with: generation) }) != generation {
                all = all.filter { $0.key.isServed }
            }
            let new = Histogram(Metrics.bounds)
            all[key] = new
            return new
        }
    }

    func write(to text: inout MetricsText) {
        let all: [Key: Histogram] = durations.withLock { $0 }
        for (key, histogram) in all.sorted(by: { $0.key.labels < $1.key.labels }) {
            guard key.isServed else { continue }
            let labels: String = key.labels
            let count = String(histogram.cumulative.last ?? 0)
            text.sample(
                "apiserver_request_total", .counter, "Requests answered.", labels: labels,
                value: count)
            text.histogram(
                "apiserver_request_duration_seconds", "Time to the complete answer.",
                labels: labels, histogram)
            if !key.isStream {
                text.histogram(
                    "apiserver_request_sli_duration_seconds",
                    "Time to the complete answer, except for streams.", labels: labels, histogram)
            }
            // For an eviction, 429 means that a disruption budget is exhausted.
            if key.code == 429, key.subresource != "eviction" {
                text.sample(
                    "apiserver_request_terminations_total", .counter,
                    "Requests refused because of load.", labels: labels, value: count)
            }
        }
        text.gauge(
            "apiserver_current_inflight_requests", "Requests being answered.", inflight.value)
        text.sample(
            "apiserver_longrunning_requests", .gauge, "Open watches.", labels: "verb=\"WATCH\"",
            value: String(watches.value))
        text.sample(
            "kubernetes_build_info", .gauge, "The served Kubernetes version.",
            labels: "git_version=\"\(MartletVersion.gitVersion)\"", value: "1")
    }
}
