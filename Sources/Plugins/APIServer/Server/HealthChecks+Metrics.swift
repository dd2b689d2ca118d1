import Basics

extension HealthChecks {
    /// `/metrics/slis`: the present result of each check, for every endpoint that runs it.
    func metricsPage() async -> String {
        var page = MetricsText()
        for endpoint in ["healthz", "livez", "readyz"] {
            let query = QueryParameters("verbose")
            let report: APIResponse = await respond(
                RequestInfo(method: "GET", path: "/" + endpoint, query: query), query)
            // A check's line starts with `[+]NAME` or `[-]NAME`.
            for line in String(decoding: report.body, as: UTF8.self).split(separator: "\n")
            where line.hasPrefix("[+]") || line.hasPrefix("[-]") {
                let name: Substring = line.dropFirst(3).prefix { $0 != " " }
                page.sample(
                    "kubernetes_healthcheck", .gauge, "1 if the health check passes.",
                    labels: "name=\"\(name)\",type=\"\(endpoint)\"",
                    value: line.hasPrefix("[+]") ? "1" : "0")
            }
        }
        return page.text
    }
}
