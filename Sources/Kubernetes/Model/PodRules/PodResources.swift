package import Documents
package import Objects

/// Resources of a pod as a whole.
package enum PodResources {
    package static func isPodLevel(_ name: String) -> Bool {
        name == "cpu" || name == "memory" || name.hasPrefix("hugepages-")
    }

    /// The peak of the containers' `requests` or `limits`. An init container runs beside the
    /// sidecars before it; ordinary containers run beside all sidecars.
    package static func containerTotals(_ spec: JSON, _ list: String) -> [String: Quantity] {
        var running: [String: Quantity] = [:]
        var peak: [String: Quantity] = [:]
        for key in ["initContainers", "containers"] {
            for container in spec[key]?.elements ?? [] {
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
}
