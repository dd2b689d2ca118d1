import AgentCore
import Basics
import Documents
import Objects
import Testing

/// Details of a pod's status and events that Kubernetes' clients wait for.
@Suite struct PodReportTests {
    private let pod = PodBuilder.pod("p", containers: [["name": "c", "image": "i"]])

    @Test func everyConditionShowsTheLatestGeneration() {
        var updated = pod
        updated.json.set(2, at: "metadata", "generation")
        let scheduled: JSON = [
            "type": "PodScheduled", "status": "True", "observedGeneration": 1,
            "lastTransitionTime": "2020-01-01T00:00:00Z",
        ]
        let status = Driver(updated).lifecycle.status(
            stored: ["conditions": [scheduled]], hostIP: "10.0.0.1", wall: WallTime(seconds: 5))
        let conditions = status["conditions"]?.elements ?? []
        #expect(conditions.count == 5 && conditions.allSatisfy { $0["observedGeneration"] == 2 })
        let kept = conditions.first { $0["type"] == "PodScheduled" }?["lastTransitionTime"]
        #expect(kept == scheduled["lastTransitionTime"])
    }

    @Test(arguments: [
        ("ErrImageNeverPull", "ErrImageNeverPull"), ("InvalidImageName", "InspectFailed"),
        ("CreateContainerConfigError", "Failed"),
    ])
    func aFailedStartHasTheKubeletsReason(cause: String, reason: String) {
        var driver = Driver(pod)
        _ = driver.begin()
        let actions = driver.lifecycle.containerFailed(
            "c", RuntimeError(cause, "x"), now: driver.now, wall: WallTime(seconds: 5))
        #expect(actions.events == [reason])
    }
}
