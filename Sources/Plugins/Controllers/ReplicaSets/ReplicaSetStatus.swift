import Basics
import Documents
import Kinds
import Objects
import Reconciling

/// The counts of a ReplicaSet's pods.
struct ReplicaSetStatus {
    private let set: Object
    private let replicas: Int
    private let fullyLabeled: Int
    private let ready: Int
    private let available: Int
    private let terminating: Int
    /// When the next ready pod has been so for long enough.
    private(set) var nextAvailable: WallTime?

    init(set: Object, pods: PodCensus, now: WallTime, steps: ClockSteps) {
        self.set = set
        (replicas, ready, terminating) = (pods.active, pods.ready, pods.terminating)
        let template = LabelSelector(stored: [
            "matchLabels": set.spec.path("template", "metadata", "labels") ?? [:]
        ])
        fullyLabeled = pods.activeCount(matching: template)
        let minimum = set.spec["minReadySeconds"]?.intValue ?? 0
        guard minimum != 0 else {
            self.available = pods.ready
            return
        }
        var available = 0
        for (since, count) in pods.readySince {
            let time: WallTime = steps.corrected(since).adding(seconds: minimum)
            if time <= now {
                available += count
            } else {
                nextAvailable = min(nextAvailable ?? time, time)
            }
        }
        self.available = available
    }

    /// The status to store; conditions other than the failure are kept.
    func json(failure: Condition?, now: WallTime) -> JSON {
        var status = set.status
        status["replicas"] = .integer(Int64(replicas))
        status.setCount("fullyLabeledReplicas", Int64(fullyLabeled))
        status.setCount("readyReplicas", Int64(ready))
        status.setCount("availableReplicas", Int64(available))
        if set.kind == .replicaSet { status["terminatingReplicas"] = .integer(Int64(terminating)) }
        status.setCount("observedGeneration", set.generation)
        if let failure {
            if status.condition("ReplicaFailure") == nil {
                status.setCondition(failure, now: now)
            }
        } else {
            status.removeCondition("ReplicaFailure")
        }
        return status
    }
}
