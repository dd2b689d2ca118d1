import Documents
import Objects

/// The kinds of `metrics.k8s.io`. Like those of an aggregated API, they are in discovery but not in
/// the registry, and have no schema.
enum UsageKinds {
    static let group: String = "metrics.k8s.io"
    static let node: ResourceKind = kind("NodeMetrics", plural: "nodes")
    static let pod: ResourceKind = kind("PodMetrics", plural: "pods")
    static let all: [ResourceKind] = [node, pod]

    private static func kind(_ name: String, plural: String) -> ResourceKind {
        ResourceKind(
            group: group, version: "v1beta1", kind: name, plural: plural,
            isNamespaced: plural == "pods", verbs: ["get", "list"], storage: .computed
        ) { rules in
            let columns: [TableColumn] = [
                TableColumn("Name", "Name of the pod or node.", format: "name"),
                TableColumn("CPU", "Average CPU usage in the window."),
                TableColumn("Memory", "Working set."),
                TableColumn("Window", "Length of the measurement."),
            ]
            rules.table = TablePrinter(columns) { metrics, _ in
                let name: JSON = metrics.path("metadata", "name") ?? ""
                let cpu: JSON = .string(total(metrics, "cpu", unit: "n"))
                let memory: JSON = .string(total(metrics, "memory", unit: "Ki"))
                return [name, cpu, memory, metrics["window"] ?? ""]
            }
        }
    }

    private static func total(_ metrics: JSON, _ resource: String, unit: String) -> String {
        var sum: Int64 = 0
        for part in metrics["containers"]?.elements ?? [metrics] {
            let text: String = part.path("usage", resource)?.stringValue ?? ""
            sum &+= Int64(text.dropLast(unit.count)) ?? 0
        }
        return "\(sum)\(unit)"
    }
}
