import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// One evaluation of an autoscaler, and the status that explains it.
struct ScalingRound {
    private let spec: AutoscalingV2.HorizontalPodAutoscalerSpec
    private let now: WallTime
    /// The history's clock, which does not step.
    private let steady: WallTime
    private(set) var status: AutoscalingV2.HorizontalPodAutoscalerStatus
    private(set) var history: ScalingHistory
    private var cause: String = "outside minReplicas and maxReplicas"

    init(_ scaler: Object, history: ScalingHistory, now: WallTime, steady: WallTime) {
        spec = .init(scaler.spec)
        status = .init(scaler.status)
        self.history = history
        self.now = now
        self.steady = steady
    }

    /// Returns the planned change in replicas, or nil while `metrics` has no result yet.
    /// `selectors` holds those of the namespace's autoscalers; this one's is brought up to date.
    mutating func run(
        _ work: inout WorkloadPlan, selectors: inout [String: LabelSelector],
        metrics: (MetricQuery) -> Result<JSON, MetricError>?
    ) -> Int64? {
        selectors[work.owner.name] = nil
        guard let target: ScaleTarget = findTarget(&work) else { return 0 }
        selectors[work.owner.name] = target.selector
        let current: Int64 = target.replicas
        status.currentReplicas = current
        status.desiredReplicas = current
        status.currentMetrics = []
        set("AbleToScale", true, "SucceededGetScale", "the target was found")
        guard current > 0 else {
            set("ScalingActive", false, "ScalingDisabled", "the target is scaled to zero")
            return 0
        }
        guard isOnlyAutoscaler(&work) else { return 0 }
        var desired: Int64 = bounded(current)
        if desired == current {
            guard let selector: LabelSelector = target.selector else {
                let message: String = "the target's scale has no valid selector"
                set("ScalingActive", false, "InvalidSelector", message)
                work.record(.warning, "SelectorRequired", message)
                return 0
            }
            let pods: [Object] = work.view.pods(in: work.owner.namespace, matching: selector)
            guard isAlone(with: pods, selectors, &work) else { return 0 }
            // Every request is started before the first result is awaited.
            let lists: [Result<JSON, MetricError>] = spec.metrics.compactMap { entry in
                do throws(MetricError) {
                    return metrics(
                        try MetricQuery(
                            entry, namespace: work.owner.namespace, selector: selector,
                            view: work.view))
                } catch {
                    return .failure(error)
                }
            }
            guard lists.count == spec.metrics.count else { return nil }
            guard let recommended: Int64 = recommend(target, pods, lists, &work) else { return 0 }
            desired = limit(recommended, current: current)
        }
        guard desired != current else { return 0 }
        work.update(target.object, to: target.scaled(to: desired))
        work.record(.normal, "SuccessfulRescale", "New size: \(desired); reason: \(cause)")
        set("AbleToScale", true, "SucceededRescale", "the target was scaled to \(desired)")
        status.desiredReplicas = desired
        status.lastScaleTime = now
        return desired - current
    }

    private mutating func findTarget(_ work: inout WorkloadPlan) -> ScaleTarget? {
        let reference: AutoscalingV2.CrossVersionObjectReference = spec.scaleTargetRef
        let kind: ResourceKind? = reference.servedKind.flatMap { $0.isNamespaced ? $0 : nil }
        let object: Object? = kind.flatMap {
            work.view.object($0.storageKind, work.owner.namespace, reference.name)
        }
        if let target: ScaleTarget = object.flatMap(ScaleTarget.init) { return target }
        let problem: String = object == nil ? "was not found" : "has no scale subresource"
        let message: String = "\(reference.kind) \(reference.name) \(problem)"
        fail("AbleToScale", "FailedGetScale", message, &work)
        return nil
    }

    private mutating func isOnlyAutoscaler(_ work: inout WorkloadPlan) -> Bool {
        let names: [String] = work.view.all(
            .horizontalPodAutoscaler, index: Autoscaler.byTarget,
            key: Autoscaler.targetKey(work.owner)
        ).map(\.name)
        guard names.count <= 1 else {
            let message: String = "autoscalers \(names[0]) and \(names[1]) have the same target"
            fail("ScalingActive", "AmbiguousSelector", message, &work)
            return false
        }
        return true
    }

    private mutating func isAlone(
        with pods: [Object], _ selectors: [String: LabelSelector], _ work: inout WorkloadPlan
    ) -> Bool {
        let (name, labels) = (work.owner.name, Set(pods.map { $0.metadata["labels"] }))
        let others: [String: LabelSelector] = selectors.filter { other, selector in
            other != name && labels.contains { selector.matches(labels: $0) }
        }
        guard let other: String = others.keys.min() else { return true }
        let message: String = "the target of autoscaler \(other) selects some of the same pods"
        fail("ScalingActive", "AmbiguousSelector", message, &work)
        return false
    }

    /// The highest recommendation. A metric that cannot be read prevents scaling down.
    private mutating func recommend(
        _ target: ScaleTarget, _ pods: [Object], _ lists: [Result<JSON, MetricError>],
        _ work: inout WorkloadPlan
    ) -> Int64? {
        let current: Int64 = target.replicas
        var best: Recommendation?
        var failure: (reason: String, message: String)?
        var statuses: [AutoscalingV2.MetricStatus] = []
        for (entry, list) in zip(spec.metrics, lists) {
            do throws(MetricError) {
                let found: Recommendation = try evaluate(entry, target, pods, try list.get())
                statuses.append(found.status)
                if found.replicas > best?.replicas ?? -1 { best = found }
            } catch {
                // Clients pair the statuses with the metrics by position.
                statuses.append(AutoscalingV2.MetricStatus(["type": ""]))
                let reason: String = "FailedGet\(entry.type)Metric"
                work.record(.warning, reason, error.message)
                failure = failure ?? (reason, error.message)
            }
        }
        status.currentMetrics = statuses
        if let failure, (best?.replicas ?? 0) < current {
            set("ScalingActive", false, failure.reason, failure.message)
            work.record(.warning, "FailedComputeMetricsReplicas", failure.message)
            return nil
        }
        guard let best else { return nil }
        cause = best.replicas > current ? "\(best.name) above target" : "all metrics below target"
        set("ScalingActive", true, "ValidMetricFound", "the size follows \(best.name)")
        return best.replicas
    }

    private func evaluate(
        _ entry: AutoscalingV2.MetricSpec, _ target: ScaleTarget, _ pods: [Object], _ list: JSON
    ) throws(MetricError) -> Recommendation {
        let tolerance: ClosedRange<Double> = ScalingHistory.tolerance(spec.behavior)
        if let metric = try TotalMetric(entry) {
            return try metric.recommend(target, pods: pods, list: list, tolerance: tolerance)
        }
        return try PodMetric(entry).recommend(
            current: target.replicas, pods: pods, list: list, tolerance: tolerance, now: now)
    }

    private mutating func limit(_ recommended: Int64, current: Int64) -> Int64 {
        let grows: Bool = recommended > current
        let direction: String = grows ? "ScaleUp" : "ScaleDown"
        let stable = history.stabilize(recommended, current: current, spec.behavior, now: steady)
        if stable == recommended {
            set("AbleToScale", true, "ReadyForNewScale", "the latest recommendation applies")
        } else {
            set("AbleToScale", true, "\(direction)Stabilized", "an earlier recommendation applies")
        }
        let reach: ClosedRange<Int64> = history.reach(from: current, spec.behavior, now: steady)
        let desired: Int64 = min(max(bounded(stable), reach.lowerBound), reach.upperBound)
        if desired != bounded(stable) {
            set("ScalingLimited", true, "\(direction)Limit", "a policy limits the rate of change")
        } else if desired < stable {
            set("ScalingLimited", true, "TooManyReplicas", "maxReplicas limits the size")
        } else if desired > stable {
            set("ScalingLimited", true, "TooFewReplicas", "minReplicas limits the size")
        } else {
            set("ScalingLimited", false, "DesiredWithinRange", "no limit applies")
        }
        return desired
    }

    private func bounded(_ replicas: Int64) -> Int64 {
        max(1, min(max(replicas, spec.minReplicas ?? 1), spec.maxReplicas))
    }

    private mutating func set(_ type: String, _ holds: Bool, _ reason: String, _ message: String) {
        let condition = Condition(
            type: type, status: holds ? "True" : "False", reason: reason, message: message)
        status.json.setCondition(condition, now: now)
    }

    private mutating func fail(
        _ type: String, _ reason: String, _ message: String, _ work: inout WorkloadPlan
    ) {
        set(type, false, reason, message)
        work.record(.warning, reason, message)
    }
}
