import Basics
import Documents
import Objects
import Views

/// Decides what an eviction costs a PodDisruptionBudget.
enum EvictionRules {
    /// Evictions that the disruption controller has not seen yet.
    private static let pendingMax: Int = 2000

    /// The budget that protects the pod. A pod that is not running has none.
    static func budget(of pod: CoreV1.Pod, among budgets: [Object]) throws(APIError) -> Object? {
        if ["Pending", "Succeeded", "Failed"].contains(pod.status.phase) { return nil }
        if pod.metadata.deletionTimestamp != nil { return nil }
        let matching: [Object] = budgets.filter {
            guard let selector = PolicyV1.PodDisruptionBudget($0).spec.selector.ifPresent else {
                return false
            }
            return (try? LabelSelector(object: selector.json))?.matches(object: pod.json) ?? false
        }
        guard matching.count <= 1 else {
            let names: String = matching.map(\.name).joined(separator: ", ")
            throw APIError(
                code: 500, reason: "",
                message: "cannot evict a pod that has more than one PodDisruptionBudget: \(names)")
        }
        return matching.first
    }

    /// The budget after the eviction. Throws 429 if the budget does not allow it.
    static func charge(_ pod: CoreV1.Pod, to object: Object, now: WallTime) throws(APIError) -> JSON
    {
        var budget = PolicyV1.PodDisruptionBudget(object)
        let status: PolicyV1.PodDisruptionBudgetStatus = budget.status
        if !pod.status.conditions.contains(where: { $0.type == "Ready" && $0.status == "True" }) {
            let isMet: Bool =
                status.desiredHealthy > 0 && status.currentHealthy >= status.desiredHealthy
            if isMet || budget.spec.unhealthyPodEvictionPolicy == "AlwaysAllow" {
                return object.json
            }
        }
        guard status.observedGeneration >= object.generation,
            status.disruptedPods.count < pendingMax
        else {
            var error: APIError = refusal(object, "is waiting for the disruption controller")
            error.details?["retryAfterSeconds"] = 10
            throw error
        }
        guard status.disruptionsAllowed > 0 else {
            throw refusal(
                object,
                "needs \(status.desiredHealthy) healthy pods and has \(status.currentHealthy)")
        }
        if ClusterMutant.isOn(.evictionNotCharged) { return object.json }
        budget.status.disruptionsAllowed -= 1
        budget.status.disruptedPods[pod.metadata.name] = .string(now.rfc3339)
        if budget.status.disruptionsAllowed == 0,
            let index = status.conditions.firstIndex(where: { $0.type == "DisruptionAllowed" })
        {
            budget.status.conditions[index].status = "False"
            budget.status.conditions[index].reason = "InsufficientPods"
            budget.status.conditions[index].lastTransitionTime = now
        }
        return budget.json
    }

    /// Drain tools match the message and the cause's reason.
    private static func refusal(_ budget: Object, _ state: String) -> APIError {
        let cause: JSON = [
            "reason": "DisruptionBudget",
            "message": .string("The disruption budget \(budget.name) \(state)"),
        ]
        return APIError(
            code: 429, reason: "TooManyRequests",
            message: "Cannot evict pod as it would violate the pod's disruption budget.",
            details: ["causes": [cause]])
    }
}
