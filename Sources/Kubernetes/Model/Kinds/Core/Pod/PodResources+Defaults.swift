import Documents
import Objects
import PodRules
import Views

extension PodResources {
    /// A pod with limits requests what its containers request, or else its limits.
    static func applyDefaults(_ spec: inout JSON) {
        guard let limits: JSON = spec.path("resources", "limits") else { return }
        let totals: ResourceList = PodResources(CoreV1.PodSpec(spec)).ofContainers(.requests)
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
