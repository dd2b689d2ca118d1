package import Basics
package import Documents
import Kinds
package import ObjectCache
package import Objects
package import Reconciling
import Views

/// Evaluates each HorizontalPodAutoscaler periodically and when its spec changes.
package struct Autoscaler: Reconciler {
    /// Returns the list that answers an autoscaler's query, or nil to be asked again.
    package typealias Metrics =
        @Sendable (ObjectReference, MetricQuery) -> Result<JSON, MetricError>?

    private struct State {
        var history: ScalingHistory = ScalingHistory()
        var evaluated: WallTime?
        /// Counts against the policies once the status shows that it was committed.
        var planned: ScalingHistory.Entry?
        /// What has arrived for an evaluation that still waits for other metrics.
        var answers: [MetricQuery: Result<JSON, MetricError>] = [:]
    }

    private static let periodSeconds: Int64 = 15
    private static let pollMicroseconds: Int64 = 200_000

    static let byTarget: ObjectIndex = ObjectIndex { $0.object.map { [targetKey($0)] } ?? [] }

    static func targetKey(_ scaler: Object) -> String {
        let target = AutoscalingV2.HorizontalPodAutoscaler(scaler).spec.scaleTargetRef
        let group: Substring = target.apiVersion.prefix { $0 != "/" }
        return "\(scaler.namespace)/\(group)/\(target.kind)/\(target.name)"
    }

    package let component: String = "horizontal-pod-autoscaler"
    private let metrics: Metrics
    /// The latest selector of each autoscaler's target, by namespace and name.
    private var selectors: [String: [String: LabelSelector]] = [:]
    private var states: [ObjectReference: State] = [:]

    package init(metrics: @escaping Metrics) { self.metrics = metrics }

    package var indexes: [ResourceKind: [ObjectIndex]] {
        var all: [ResourceKind: [ObjectIndex]] = ClusterView.podSelectionIndexes
        all[.horizontalPodAutoscaler] = [Self.byTarget]
        return all
    }

    package var observedKinds: [ResourceKind]? { [.horizontalPodAutoscaler] }

    package mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        guard change.kind == .horizontalPodAutoscaler else { return }
        let key: ObjectReference = change.reference
        if change.old?.uid != change.new?.uid { states[key] = nil }
        if change.isDeletion {
            selectors[key.namespace]?[key.name] = nil
            if selectors[key.namespace]?.isEmpty == true { selectors[key.namespace] = nil }
        }
        if change.old?.spec != change.new?.spec { states[key]?.evaluated = nil }
        if let planned: ScalingHistory.Entry = states[key]?.planned,
            change.new?.status.time("lastScaleTime")?.seconds == planned.time.seconds
        {
            states[key]?.history.record((view.clockSteps.steady(planned.time), planned.replicas))
            states[key]?.planned = nil
        }
        dirty.mark(key)
    }

    package mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        var state: State = states[key] ?? State()
        let metrics: Metrics = metrics
        return WorkloadPlan.make(key, &context) { work in
            let now: WallTime = work.now
            let steady: WallTime = work.steadyNow
            if let last: WallTime = state.evaluated,
                !work.isDue(
                    WallTime(
                        microseconds: now.microseconds - steady.microseconds + last.microseconds
                    )
                    .adding(seconds: Self.periodSeconds))
            {
                return nil
            }
            var round = ScalingRound(work.owner, history: state.history, now: now, steady: steady)
            let result: Int64? = round.run(
                &work, selectors: &selectors[key.namespace, default: [:]]
            ) { query in
                if state.answers[query] == nil { state.answers[query] = metrics(key, query) }
                return state.answers[query]
            }
            guard let change: Int64 = result else {
                states[key] = state
                work.requeue(at: WallTime(microseconds: now.microseconds + Self.pollMicroseconds))
                return nil
            }
            states[key] = State(
                history: round.history, evaluated: steady,
                planned: change == 0 ? nil : (now, change))
            work.requeue(at: now.adding(seconds: Self.periodSeconds))
            return round.status.json
        }
    }
}
