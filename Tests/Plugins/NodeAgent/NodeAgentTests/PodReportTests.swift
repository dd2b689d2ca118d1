import AgentCore
import Basics
import Devices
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
        ("ErrImageNeverPull", ["ErrImageNeverPull", "Failed"]),
        ("InvalidImageName", ["InspectFailed", "Failed"]),
        ("CreateContainerConfigError", ["Failed"]),
    ])
    func aFailedStartHasTheKubeletsReasons(cause: String, reasons: [String]) {
        var driver = Driver(pod)
        _ = driver.begin()
        let actions = driver.lifecycle.containerFailed(
            "c", RuntimeError(cause, "x"), now: driver.now, wall: WallTime(seconds: 5))
        #expect(actions.events == reasons)
    }

    @Test func aPodForAnotherSystemHasItsOwnReason() {
        let foreign = PodBuilder.pod("p", more: ["os": ["name": "windows"]])
        #expect(
            PodAdmission.rejection(foreign, isolation: .containers)?.reason == "PodOSNotSupported")
    }

    @Test func thePodShowsTheRequestsThatItWasGranted() {
        func sized(_ cpu: JSON) -> Object {
            let sidecar: JSON = [
                "name": "s", "restartPolicy": "Always", "resources": ["requests": ["cpu": "5m"]],
            ]
            return PodBuilder.pod(
                "p", containers: [["name": "c", "resources": ["requests": ["cpu": cpu]]]],
                more: ["initContainers": [sidecar]])
        }
        #expect(Driver(pod).status()["allocatedResources"] == nil)
        var driver = Driver(sized("1"))
        _ = driver.lifecycle.podChanged(PodDescription(sized("2")), now: driver.now)
        #expect(driver.status()["allocatedResources"] == ["cpu": "1005m"])
        _ = driver.lifecycle.resizeDecided(misfit: nil, now: driver.now)
        #expect(driver.status()["allocatedResources"] == ["cpu": "2005m"])
    }

    @Test func aContainerBehindASidecarIsInitializing() {
        let sidecar: JSON = ["name": "s", "restartPolicy": "Always", "startupProbe": ["exec": [:]]]
        var driver = Driver(PodBuilder.pod("p", more: ["initContainers": [sidecar]]))
        _ = driver.begin()
        _ = driver.started("s")
        let main = driver.status()["containerStatuses"]?.elements.first
        #expect(main?.path("state", "waiting", "reason") == "PodInitializing")
    }

    @Test func groupsThatADeviceCannotGiveAreNamed() {
        var edits = DeviceEdits()
        #expect(edits.warningWithoutRoot(for: "c") == nil)
        edits.groups = [44, 109]
        #expect(edits.warningWithoutRoot(for: "c")?.message.contains("(44, 109)") == true)
    }
}
