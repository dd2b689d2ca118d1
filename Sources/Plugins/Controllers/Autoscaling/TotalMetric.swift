import Basics
import Documents
import Objects
import Views

/// Turns one value that belongs to no pod, an `Object` or `External` metric, into a number of
/// replicas. Amounts are in thousandths.
struct TotalMetric {
    private let spec: AutoscalingV2.MetricSpec
    private let identifier: AutoscalingV2.MetricIdentifier
    /// Whether the goal applies to each pod's share of the value.
    private let isAverage: Bool
    private let goal: Double

    /// Nil for the other types.
    init?(_ metric: AutoscalingV2.MetricSpec) throws(MetricError) {
        let isExternal: Bool = metric.type == "External"
        guard isExternal || metric.type == "Object" else { return nil }
        let target = isExternal ? metric.external.target : metric.object.target
        spec = metric
        identifier = isExternal ? metric.external.metric : metric.object.metric
        isAverage = isExternal ? target.averageValue != nil : target.type == "AverageValue"
        goal = Double(Quantity(isAverage ? target.averageValue : target.value)?.milliValue ?? 0)
        guard goal > 0 else {
            throw MetricError("the target for \(identifier.name) is missing or not positive")
        }
    }

    /// `list` holds the metric's series, which add up. A ratio within `tolerance` changes nothing.
    func recommend(
        _ target: ScaleTarget, pods: [Object], list: JSON, tolerance: ClosedRange<Double>
    ) throws(MetricError) -> Recommendation {
        let items: [JSON] = list["items"]?.elements ?? []
        guard !items.isEmpty else { throw MetricError("\(identifier.name) has no value") }
        var total: Double = 0
        for item in items {
            guard let value = Quantity(item["value"]) else {
                throw MetricError("a value of \(identifier.name) is not a quantity")
            }
            total += Double(value.milliValue)
        }
        let sharers = Double(isAverage ? max(1, target.observedReplicas) : 1)
        let ratio: Double = total / (goal * sharers)
        var replicas: Int64 = target.replicas
        if !tolerance.contains(ratio) {
            let ready: Int = pods.count { $0.podPhase == "Running" && $0.podIsReady }
            guard isAverage || !pods.isEmpty else { throw MetricError("the target has no pods") }
            let exact: Double = isAverage ? total / goal : ratio * Double(ready)
            let needed = Int64(saturating: max(0, exact - 1e-9).rounded(.up))
            // Unready pods must not shrink a target that is overloaded.
            replicas = isAverage || ratio < 1 ? needed : max(needed, replicas)
        }
        return Recommendation(
            replicas: replicas, name: "\(spec.type.lowercased()) metric \(identifier.name)",
            status: status((total / sharers).rounded(.up)))
    }

    private func status(_ amount: Double) -> AutoscalingV2.MetricStatus {
        let text: JSON = .string(Quantity(milli: Int64(saturating: amount)).canonical)
        var value = AutoscalingV2.MetricValueStatus()
        if isAverage { value.averageValue = text } else { value.value = text }
        var status = AutoscalingV2.MetricStatus()
        status.type = spec.type
        if spec.type == "External" {
            status.external.metric = identifier
            status.external.current = value
        } else {
            status.object.describedObject = spec.object.describedObject
            status.object.metric = identifier
            status.object.current = value
        }
        return status
    }
}
