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
        metrics: (String) -> Result<JSON, MetricError>?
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
                fail("ScalingActive", "InvalidSelector", message, &work)
                return 0
            }
            let pods: [Object] = work.view.pods(in: work.owner.namespace, matching: selector)
            guard isAlone(with: pods, selectors, &work) else { return 0 }
            guard let list = metrics(selector.description) else { return nil }
            guard let recommended: Int64 = recommend(current, pods, list, &work) else { return 0 }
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
        let group: String = reference.apiVersion.split(separator: "/").dropLast().joined()
        let kind: ResourceKind? = Kinds.served.first {
            $0.kind == reference.kind && $0.group == group && $0.isNamespaced
        }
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
        _ current: Int64, _ pods: [Object], _ list: Result<JSON, MetricError>,
        _ work: inout WorkloadPlan
    ) -> Int64? {
        var samples: [String: JSON] = [:]
        for item in (try? list.get())?["items"]?.elements ?? [] {
            samples[item.path("metadata", "name")?.stringValue ?? ""] = item
        }
        var best: (replicas: Int64, name: String)?
        var failure: (reason: String, message: String)?
        var statuses: [AutoscalingV2.MetricStatus] = []
        for entry in spec.metrics {
            do throws(MetricError) {
                let metric = try ResourceMetric(entry)
                _ = try list.get()
                let found = try metric.recommend(
                    current: current, pods: pods, samples: samples,
                    tolerance: ScalingHistory.tolerance(spec.behavior), now: now)
                statuses.append(found.status)
                if found.replicas > best?.replicas ?? -1 { best = (found.replicas, metric.name) }
            } catch {
                // Clients pair the statuses with the metrics by position.
                statuses.append(AutoscalingV2.MetricStatus(["type": ""]))
                if failure == nil { failure = ("FailedGet\(entry.type)Metric", error.message) }
            }
        }
        status.currentMetrics = statuses
        if let failure {
            work.record(.warning, failure.reason, failure.message)
            if (best?.replicas ?? 0) < current {
                set("ScalingActive", false, failure.reason, failure.message)
                return nil
            }
        }
        guard let best else { return nil }
        cause = best.replicas > current ? "\(best.name) above target" : "all metrics below target"
        set("ScalingActive", true, "ValidMetricFound", "the size follows \(best.name)")
        return best.replicas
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
