import Basics
public import Documents
import Objects
import PodRules
public import Views

/// By resource name: `cpu` in millicores, everything else in whole units.
public typealias ResourceAmounts = [String: Int64]

public func amounts(_ list: JSONObject) -> ResourceAmounts {
    var result: ResourceAmounts = [:]
    for member in list {
        let quantity = Quantity(member.value) ?? .zero
        result[member.key] = max(0, member.key == "cpu" ? quantity.milliValue : quantity.value)
    }
    return result
}

public func quantityText(_ amount: Int64, of resource: String) -> String {
    if resource == "cpu" { return Quantity(milli: amount).canonical }
    let isBytes: Bool = resource == "memory" || resource == "ephemeral-storage"
    return isBytes ? Quantity(amount, notation: .binarySI).canonical : "\(amount)"
}

extension CoreV1.PodSpec {
    /// What the pod takes from the node, including its overhead and one of `pods`.
    public var totalRequests: ResourceAmounts {
        var total: ResourceAmounts = peak { $0.requests }
        total.merge(amounts(resources.requests)) { max($0, $1) }
        total.merge(amounts(overhead)) { $0.saturatingAdd($1) }
        total["pods"] = 1
        return total
    }

    /// Nil unless the pod itself or each of its containers has the limit.
    public func totalLimit(_ name: String) -> Int64? {
        var limit: Int64 = amounts(resources.limits)[name] ?? 0
        if limit == 0, allContainers.allSatisfy({ amounts($0.resources.limits)[name] ?? 0 > 0 }) {
            limit = peak { $0.limits }[name] ?? 0
        }
        return limit > 0 ? limit.saturatingAdd(amounts(overhead)[name] ?? 0) : nil
    }

    /// An init container runs beside the sidecars before it; the others run beside all sidecars.
    func peak(_ list: (CoreV1.ResourceRequirements) -> JSONObject) -> ResourceAmounts {
        var running: ResourceAmounts = [:]
        var peak: ResourceAmounts = [:]
        let initCount: Int = initContainers.count
        for (index, container) in allContainers.enumerated() {
            let own: ResourceAmounts = amounts(list(container.resources))
            let sum: ResourceAmounts = running.merging(own) { $0.saturatingAdd($1) }
            peak.merge(sum) { max($0, $1) }
            if index >= initCount || container.restartPolicy == "Always" { running = sum }
        }
        return peak
    }
}
