import Documents
public import Objects
import Views

extension ResourceKind {
    public static let podDisruptionBudget: ResourceKind = ResourceKind(
        group: "policy", version: "v1", kind: "PodDisruptionBudget", plural: "poddisruptionbudgets",
        shortNames: ["pdb"], subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.requiresQualifiedFinalizers = false
        rules.allowsUnconditionalUpdate = false
        rules.name = NameRules.pathSegment
        rules.prepareCreate = { budget, _ in
            budget["status"] = [
                "disruptionsAllowed": 0, "currentHealthy": 0, "desiredHealthy": 0,
                "expectedPods": 0,
            ]
        }
        rules.validate = { budget in
            let spec: Field = budget["spec"]
            let bounds: [Field] = spec.members(["minAvailable", "maxUnavailable"])
            if bounds.count > 1 {
                spec.invalid("minAvailable and maxUnavailable exclude each other")
            }
            for bound in bounds { bound.checkShare() }
            spec["selector"].checkSelector()
            spec["unhealthyPodEvictionPolicy"].oneOf(["AlwaysAllow", "IfHealthyBudget"])
        }
        rules.validateStatus = { budget, _ in
            budget["status"].notNegative(
                "disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods")
            budget["status"]["conditions"].checkConditions()
        }
        rules.table = TablePrinter(columns)
    }
}

private let columns: [Column<PolicyV1.PodDisruptionBudget>] = [
    .name, .text("Min Available", "Pods that must stay available.") { share($0.spec.minAvailable) },
    .text("Max Unavailable", "Pods that may be unavailable.") { share($0.spec.maxUnavailable) },
    .integer("Allowed Disruptions", "Pods that may be evicted now.") {
        $0.status.disruptionsAllowed
    }, .age,
]

private func share(_ value: JSON?) -> String {
    value?.stringValue ?? value?.intValue.map { String($0) } ?? "N/A"
}
