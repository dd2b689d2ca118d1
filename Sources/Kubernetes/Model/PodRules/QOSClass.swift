public import Documents
import Objects

/// The quality-of-service class of a pod, from the cpu and memory of its containers.
public enum QOSClass {
    private static let resources = ["cpu", "memory"]

    /// The class that the pod got when it was created, which it keeps for life.
    public static func assigned(to pod: JSON) -> String {
        pod.path("status", "qosClass")?.stringValue ?? of(pod)
    }

    /// The class that the pod's spec asks for.
    public static func of(_ pod: JSON) -> String {
        let spec = pod["spec"]
        var containers: [JSON] = spec?["containers"]?.elements ?? []
        if let others: JSON = spec?["initContainers"] { containers += others.elements }
        // Even empty pod-level resources take the place of the containers'.
        if let spec, spec["resources"]?.objectValue != nil { containers = [spec] }
        var isBestEffort = true
        var isGuaranteed = true
        for container in containers {
            for resource in resources {
                let request = amount(container, "requests", resource)
                let limit = amount(container, "limits", resource)
                if request != nil || limit != nil { isBestEffort = false }
                if limit == nil || request != limit { isGuaranteed = false }
                if !isBestEffort, !isGuaranteed { return "Burstable" }
            }
        }
        if isBestEffort { return "BestEffort" }
        return isGuaranteed ? "Guaranteed" : "Burstable"
    }

    private static func amount(_ container: JSON, _ key: String, _ resource: String) -> Quantity? {
        let quantity = Quantity(container.path("resources", key, resource))
        return quantity.flatMap { $0.isZero ? nil : $0 }
    }
}
