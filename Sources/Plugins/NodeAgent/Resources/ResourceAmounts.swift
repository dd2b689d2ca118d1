import Basics
public import Documents
import Objects
import PodRules
public import Views

/// By resource name: `cpu` in millicores, everything else in whole units.
public typealias ResourceAmounts = [String: Int64]

public func amounts(_ list: JSONObject) -> ResourceAmounts { amounts(quantities(list)) }

func amounts(_ list: ResourceList) -> ResourceAmounts {
    var result: ResourceAmounts = [:]
    for (name, quantity) in list {
        result[name] = max(0, name == "cpu" ? quantity.milliValue : quantity.value)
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
        var total: ResourceAmounts = amounts(PodResources(self).total(.requests))
        total["pods"] = 1
        return total
    }

    /// Nil unless the pod itself or each of its containers has the limit.
    public func totalLimit(_ name: String) -> Int64? {
        func isLimited(_ resources: CoreV1.ResourceRequirements) -> Bool {
            amounts(resources.limits)[name] ?? 0 > 0
        }
        guard isLimited(resources) || allContainers.allSatisfy({ isLimited($0.resources) }),
            let limit: Int64 = amounts(PodResources(self).total(.limits))[name], limit > 0
        else { return nil }
        return limit
    }
}
