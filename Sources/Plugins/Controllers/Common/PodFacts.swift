import Basics
import Documents
import Objects
import Reconciling

/// What controllers ask of a pod.
extension Object {
    var podPhase: String { json.path("status", "phase")?.stringValue ?? "" }
    var podNode: String { json.path("spec", "nodeName")?.stringValue ?? "" }
    var podHasEnded: Bool {
        let phase: String = podPhase
        return phase == "Succeeded" || phase == "Failed"
    }

    /// Runs or will run, and nobody has asked it to stop.
    var podIsActive: Bool { !podHasEnded && !isBeingDeleted }

    var podIsTerminating: Bool { !podHasEnded && isBeingDeleted }

    var podIsReady: Bool { status.conditionIsTrue("Ready") }

    /// When the pod became ready; nil while it is not.
    var podReadySince: WallTime? {
        guard podIsReady else { return nil }
        return status.condition("Ready")?.time("lastTransitionTime")
    }

    /// When the pod, ready without a break, counts as available; nil while it is not ready.
    func podAvailableAt(minReadySeconds: Int64, _ steps: ClockSteps) -> WallTime? {
        guard podIsReady else { return nil }
        if minReadySeconds == 0 { return WallTime(seconds: 0) }
        return podReadySince.map(steps.corrected)?.adding(seconds: minReadySeconds)
    }

    /// The highest restart count among the containers, and that among the sidecars.
    var podRestarts: (main: Int64, sidecars: Int64) {
        func most(_ statuses: [JSON]) -> Int64 {
            statuses.reduce(0) { max($0, $1.count("restartCount")) }
        }
        let sidecars: [JSON?] = (spec["initContainers"]?.elements ?? [])
            .filter { $0["restartPolicy"] == "Always" }.map { $0["name"] }
        let inits: [JSON] = status["initContainerStatuses"]?.elements ?? []
        return (
            most(status["containerStatuses"]?.elements ?? []),
            most(inits.filter { sidecars.contains($0["name"]) })
        )
    }

    /// Sets one of the pod's conditions, as of its present generation.
    mutating func setPodCondition(_ condition: Condition, now: WallTime) {
        var changed: JSON = status
        changed.setCondition(condition, now: now)
        if var entry: JSON = changed.condition(condition.type) {
            entry.setCount("observedGeneration", generation)
            changed.setCondition(entry)
        }
        status = changed
    }
}
