import Documents
import Objects
import PodRules

extension PodResources {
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
