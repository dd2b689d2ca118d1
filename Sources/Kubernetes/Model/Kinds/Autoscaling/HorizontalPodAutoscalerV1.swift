import Basics
import Documents
public import Objects

extension ResourceKind {
    public static let horizontalPodAutoscalerV1: ResourceKind = ResourceKind(
        group: "autoscaling", version: "v1", kind: "HorizontalPodAutoscaler",
        plural: "horizontalpodautoscalers", shortNames: ["hpa"], categories: ["all"],
        subresources: [.status],
        storage: .converted(
            .horizontalPodAutoscaler, toStorage: convertToStorage, fromStorage: convertFromStorage)
    ) { rules in
        rules.defaults = { $0.update("spec") { $0["minReplicas"] = $0["minReplicas"] ?? 1 } }
    }
}

// Version 1 has fields only for CPU utilization. Everything else travels in annotations, so a
// client that reads and writes this version loses nothing.
private let annotationPrefix: String = "autoscaling.alpha.kubernetes.io/"

private func convertFromStorage(_ stored: JSON) -> JSON {
    var result: JSON = stored
    func annotate(_ name: String, _ value: JSON?) {
        guard let value, value != [] else { return }
        result.set(
            .string(value.description), at: "metadata", "annotations", annotationPrefix + name)
    }
    var metrics: [JSON] = stored.path("spec", "metrics")?.elements ?? []
    if let index: Int = metrics.firstIndex(where: { cpuUtilization($0, "target") != nil }) {
        result.set(
            cpuUtilization(metrics.remove(at: index), "target"), at: "spec",
            "targetCPUUtilizationPercentage")
    }
    let current: [JSON] = stored.path("status", "currentMetrics")?.elements ?? []
    result.set(
        current.compactMap { cpuUtilization($0, "current") }.last, at: "status",
        "currentCPUUtilizationPercentage")
    annotate("metrics", .array(metrics.map { convertMetric($0, "target", toV1: true) }))
    annotate("current-metrics", .array(current.map { convertMetric($0, "current", toV1: true) }))
    annotate("behavior", stored.path("spec", "behavior"))
    annotate("conditions", stored.path("status", "conditions"))
    for key in ["metrics", "behavior"] { result.set(nil, at: "spec", key) }
    for key in ["currentMetrics", "conditions"] { result.set(nil, at: "status", key) }
    result.set(stored.path("status", "currentReplicas") ?? 0, at: "status", "currentReplicas")
    return result
}

private func convertToStorage(_ served: JSON) -> JSON {
    var result: JSON = served
    var metrics: [JSON] = []
    if let percent: JSON = served.path("spec", "targetCPUUtilizationPercentage") {
        metrics = [cpuMetric("target", ["type": "Utilization", "averageUtilization": percent])]
        result.set(.array(metrics), at: "spec", "metrics")
    }
    if let percent: JSON = served.path("status", "currentCPUUtilizationPercentage") {
        result.set(
            [cpuMetric("current", ["averageUtilization": percent])], at: "status", "currentMetrics")
    }
    result.set(nil, at: "spec", "targetCPUUtilizationPercentage")
    result.set(nil, at: "status", "currentCPUUtilizationPercentage")
    restore("metrics", to: ("spec", "metrics"), in: &result) { value in
        .array(value.elements.map { convertMetric($0, "target", toV1: false) } + metrics)
    }
    restore("current-metrics", to: ("status", "currentMetrics"), in: &result) { value in
        .array(value.elements.map { convertMetric($0, "current", toV1: false) })
    }
    restore("behavior", to: ("spec", "behavior"), in: &result, lowercasingKeys)
    restore("conditions", to: ("status", "conditions"), in: &result) { $0 }
    if result.path("metadata", "annotations") == [:] {
        result.set(nil, at: "metadata", "annotations")
    }
    return result
}

/// Moves an annotation into its field. One that does not fit the schema remains an annotation.
private func restore(
    _ name: String, to field: (String, String), in object: inout JSON, _ convert: (JSON) -> JSON
) {
    let key: String = annotationPrefix + name
    guard let text: String = object.path("metadata", "annotations", key)?.stringValue,
        let value: JSON = try? JSON.parse(Bytes(text.utf8))
    else { return }
    let fragment: JSON = [field.0: [field.1: convert(value)]]
    guard
        let decoded = try? RequestBody.decode(
            contentType: "application/json", fragment.bytes(), expected: .horizontalPodAutoscaler,
            fieldValidation: .ignore)
    else { return }
    object.set(decoded.json.path(field.0, field.1), at: field.0, field.1)
    object.set(nil, at: "metadata", "annotations", key)
}

/// Manifests exported from kube-apiserver capitalize the keys of the behavior annotation.
private func lowercasingKeys(_ json: JSON) -> JSON {
    if let items: [JSON] = json.arrayValue { return .array(items.map(lowercasingKeys)) }
    guard let members: JSONObject = json.objectValue else { return json }
    var result: JSON = [:]
    for member in members {
        let key: String = member.key.prefix(1).lowercased() + member.key.dropFirst()
        result[key] = lowercasingKeys(member.value)
    }
    return result
}

private func cpuMetric(_ side: String, _ value: JSON) -> JSON {
    ["type": "Resource", "resource": ["name": "cpu", side: value]]
}

private func cpuUtilization(_ metric: JSON, _ side: String) -> JSON? {
    metric.path("resource", "name") == "cpu"
        ? metric.path("resource", side, "averageUtilization") : nil
}

/// Version 1 flattens the nested fields of a metric. `side` is `target` or `current`.
private func convertMetric(_ metric: JSON, _ side: String, toV1: Bool) -> JSON {
    var result: JSON = metric
    for source in ["object", "pods", "resource", "containerResource", "external"] {
        guard let from: JSON = metric[source] else { continue }
        var to: JSON = [:]
        for key in ["name", "container"] { to[key] = from[key] }
        if source == "object" {
            to[toV1 ? "target" : "describedObject"] = from[toV1 ? "describedObject" : "target"]
        }
        let names: [(flat: String, outer: String, inner: String)] = [
            ("metricName", "metric", "name"),
            (source == "external" ? "metricSelector" : "selector", "metric", "selector"),
            ("\(side)Value", side, "value"),
            (source == "object" ? "averageValue" : "\(side)AverageValue", side, "averageValue"),
            ("\(side)AverageUtilization", side, "averageUtilization"),
        ]
        for name in names {
            if toV1 {
                to[name.flat] = from.path(name.outer, name.inner)
            } else {
                to.set(from[name.flat], at: name.outer, name.inner)
            }
        }
        if !toV1, side == "target" {
            var type: JSON = to.path(side, "averageValue") == nil ? "Value" : "AverageValue"
            if to.path(side, "averageUtilization") != nil { type = "Utilization" }
            if type != "Value", to.path(side, "value") == "0" { to.set(nil, at: side, "value") }
            to.set(type, at: side, "type")
        }
        result[source] = to
    }
    return result
}
