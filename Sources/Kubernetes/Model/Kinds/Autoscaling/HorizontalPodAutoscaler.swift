import Documents
public import Objects
import Views

extension ResourceKind {
    public static let horizontalPodAutoscaler: ResourceKind = ResourceKind(
        group: "autoscaling", version: "v2", kind: "HorizontalPodAutoscaler",
        plural: "horizontalpodautoscalers", shortNames: ["hpa"], categories: ["all"],
        subresources: [.status]
    ) { rules in
        rules.defaults = { $0.update("spec", applyDefaults) }
        rules.prepareCreate = { scaler, _ in scaler["status"] = ["desiredReplicas": 0] }
        rules.validate = { validate($0["spec"]) }
        rules.validateStatus = { scaler, _ in
            scaler["status"].notNegative("currentReplicas", "desiredReplicas")
        }
        rules.table = TablePrinter(columns)
    }
}

private let metricSources: KeyValuePairs<String, String> = [
    "External": "external", "Object": "object", "Pods": "pods", "Resource": "resource",
    "ContainerResource": "containerResource",
]

private func source(of metric: JSON) -> String? {
    metricSources.first { $0.key == metric.text(at: "type") }?.value
}

private func applyDefaults(_ spec: inout JSON) {
    let target: JSON = ["type": "Utilization", "averageUtilization": 80]
    let metric: JSON = ["type": "Resource", "resource": ["name": "cpu", "target": target]]
    spec.fill(["minReplicas": 1, "metrics": [metric]])
    spec.updatePresent("behavior") { behavior in
        let percent: JSON = ["type": "Percent", "value": 100, "periodSeconds": 15]
        let pods: JSON = ["type": "Pods", "value": 4, "periodSeconds": 15]
        behavior.update("scaleUp") {
            $0.fill([
                "stabilizationWindowSeconds": 0, "selectPolicy": "Max",
                "policies": [pods, percent],
            ])
        }
        behavior.update("scaleDown") { $0.fill(["selectPolicy": "Max", "policies": [percent]]) }
    }
}

private func validate(_ spec: Field) {
    spec["minReplicas"].atLeast(1)
    spec["maxReplicas"].orZero.atLeast(max(1, spec["minReplicas"].number))
    let target: Field = spec["scaleTargetRef"]
    validateReference(target)
    if target["kind"].text != "ReplicationController",
        target["apiVersion"].text.split(separator: "/").count < 2
    {
        target["apiVersion"].orEmpty.invalid("must include the API group, as in apps/v1")
    }
    spec["metrics"].items.forEach(validateMetric)
    for rules in spec["behavior"].members(["scaleUp", "scaleDown"]) {
        rules["stabilizationWindowSeconds"].within(0...3600)
        rules["selectPolicy"].oneOf(["Disabled", "Max", "Min"])
        rules["tolerance"].checkQuantity()
        for policy in rules["policies"].items {
            policy["type"].orEmpty.oneOf(["Percent", "Pods"])
            policy["value"].orZero.atLeast(1)
            policy["periodSeconds"].orZero.within(1...1800)
        }
    }
}

private func validateReference(_ reference: Field) {
    for key in ["kind", "name"] { reference[key].require(NameRules.pathSegment) }
    if reference["apiVersion"].text.count(where: { $0 == "/" }) > 1 {
        reference["apiVersion"].invalid("must be GROUP/VERSION")
    }
}

private func validateMetric(_ metric: Field) {
    guard let key: String = source(of: metric.json) else {
        return metric["type"].requireOneOf(metricSources.map(\.key))
    }
    guard let source: Field = metric[key].requirePresent() else { return }
    for other in metricSources where other.value != key {
        metric[other.value].forbid("does not match the metric's type")
    }
    let target: Field = source["target"]
    target["type"].require {
        ["Utilization", "Value", "AverageValue"].contains($0)
            ? [] : ["must be Utilization, Value or AverageValue"]
    }
    for amount in target.members(["value", "averageValue"]) { amount.checkPositiveQuantity() }
    target["averageUtilization"].atLeast(1)
    if key == "resource" || key == "containerResource" {
        source["name"].require { key == "resource" ? [] : ResourceName.container($0) }
        if key != "resource" { source["container"].require(NameRules.dnsLabel) }
        if !target["averageValue"].exists { target["averageUtilization"].requirePresent() }
        if target["averageUtilization"].exists {
            target["averageValue"].forbid("cannot be combined with averageUtilization")
        }
        return
    }
    source["metric"]["name"].require(NameRules.pathSegment)
    if key == "object" { validateReference(source["describedObject"]) }
    if key == "pods" || !target["value"].exists { target["averageValue"].requirePresent() }
    if key == "external", target["averageValue"].exists {
        target["value"].forbid("cannot be combined with averageValue")
    }
}

private let columns: [Column<JSON>] = [
    .name,
    .text("Reference", "The object that is scaled.") { scaler in
        ["kind", "name"].map { scaler.text(at: "spec", "scaleTargetRef", $0) }.joined(
            separator: "/")
    },
    .text("Targets", "Current and target value of each metric.", targets),
    .text("MinPods", "Lowest number of replicas.") {
        $0.path("spec", "minReplicas")?.description ?? "<unset>"
    },
    .value("MaxPods", "Highest number of replicas.", at: "spec", "maxReplicas"),
    .value("Replicas", "Current number of replicas.", at: "status", "currentReplicas", absent: 0),
    .age,
]

private func targets(_ scaler: JSON) -> String {
    let metrics: [JSON] = scaler.items(at: "spec", "metrics")
    var cells: [String] = []
    for (index, metric) in metrics.prefix(2).enumerated() {
        let key: String = source(of: metric) ?? ""
        let measure: String =
            ["averageValue", "averageUtilization"].first { metric.path(key, "target", $0) != nil }
            ?? "value"
        let values: [JSON?] = [
            scaler.path("status", "currentMetrics")?[index]?.path(key, "current", measure),
            metric.path(key, "target", measure),
        ]
        var cell: String = values.map { value in
            value.map { $0.stringValue ?? "\($0)%" } ?? "<unknown>"
        }.joined(separator: "/")
        if let name: String = metric.path(key, "name")?.stringValue { cell = "\(name): \(cell)" }
        if measure == "averageValue", key == "external" || key == "object" { cell += " (avg)" }
        cells.append(cell)
    }
    let text: String = cells.joined(separator: ", ")
    return metrics.count > 2 ? "\(text) + \(metrics.count - 2) more..." : text
}
