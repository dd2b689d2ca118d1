import Documents
import Objects

/// Resources of a pod as a whole.
enum PodResources {
    static func isPodLevel(_ name: String) -> Bool {
        name == "cpu" || name == "memory" || ResourceName.isHugePages(name)
    }

    /// The peak of the containers' `requests` or `limits`. An init container runs beside the
    /// sidecars before it; ordinary containers run beside all sidecars.
    static func containerTotals(_ spec: JSON, _ list: String) -> [String: Quantity] {
        var running: [String: Quantity] = [:]
        var peak: [String: Quantity] = [:]
        for key in ["initContainers", "containers"] {
            for container in spec.items(at: key) {
                for entry in container.path("resources", list)?.objectValue ?? JSONObject() {
                    let sum: Quantity =
                        running[entry.key, default: .zero] + (Quantity(entry.value) ?? .zero)
                    peak[entry.key] = max(peak[entry.key] ?? sum, sum)
                    if key == "containers" || container["restartPolicy"] == "Always" {
                        running[entry.key] = sum
                    }
                }
            }
        }
        return peak
    }

    /// A pod with limits requests what its containers request, or else its limits.
    static func applyDefaults(_ spec: inout JSON) {
        guard let limits: JSON = spec.path("resources", "limits") else { return }
        let totals: [String: Quantity] = containerTotals(spec, "requests")
        spec.update("resources") { resources in
            for name in ["cpu", "memory"] {
                if let total: Quantity = totals[name] {
                    resources.fill("requests", from: [name: .string(total.canonical)])
                }
            }
            resources.fill("requests", from: limits)
        }
    }
}
