import Documents

/// A node's `/stats/summary`, as the fields of NodeMetrics and PodMetrics.
struct NodeSample: Sendable {
    private(set) var node: JSON?
    /// By uid. A pod is left out while one of its containers has no figures.
    private(set) var pods: [String: JSON] = [:]

    init(summary: JSON) {
        let seconds: Double = summary["windowSeconds"]?.doubleValue ?? 10
        let window: JSON = .string("\((min(seconds, 1e6) * 1000).rounded() / 1000)s")
        let time: JSON = summary.path("node", "cpu", "time") ?? .null
        if let usage = Self.usage(summary["node"] ?? .null) {
            node = ["timestamp": time, "window": window, "usage": usage]
        }
        for pod in summary["pods"]?.elements ?? [] {
            let all: [JSON] = pod["containers"]?.elements ?? []
            let measured: [JSON] = all.compactMap { container in
                guard let name = container["name"], let usage = Self.usage(container) else {
                    return nil
                }
                return ["name": name, "usage": usage]
            }
            guard let uid = pod.path("podRef", "uid")?.stringValue, !all.isEmpty,
                measured.count == all.count
            else { continue }
            pods[uid] = ["timestamp": time, "window": window, "containers": .array(measured)]
        }
    }

    private static func usage(_ stats: JSON) -> JSON? {
        guard let cpu = stats.path("cpu", "usageNanoCores")?.intValue,
            let memory = stats.path("memory", "workingSetBytes")?.intValue
        else { return nil }
        return ["cpu": .string("\(cpu)n"), "memory": .string("\(memory / 1024)Ki")]
    }
}
