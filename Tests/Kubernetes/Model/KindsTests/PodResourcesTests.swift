import Documents
import Objects
import PodRules
import Testing
import Views

@Suite struct PodResourcesTests {
    private func container(_ name: String, _ cpu: String, sidecar: Bool = false) -> JSON {
        var json: JSON = ["name": .string(name), "resources": ["requests": ["cpu": .string(cpu)]]]
        if sidecar { json["restartPolicy"] = "Always" }
        return json
    }

    @Test func anInitContainerRunsBesideEarlierSidecarsOnly() {
        let spec = CoreV1.PodSpec([
            "initContainers": [
                container("a", "1", sidecar: true), container("b", "5"),
                container("c", "2", sidecar: true),
            ],
            "containers": [container("d", "1"), container("e", "1")],
        ])
        #expect(PodResources(spec).total(.requests) == ["cpu": Quantity(6)])
    }

    @Test func overheadRaisesALimitButSetsNone() {
        let spec = CoreV1.PodSpec([
            "containers": [container("a", "1")], "overhead": ["cpu": "1", "memory": "1"],
            "resources": ["requests": ["cpu": "3"], "limits": ["cpu": "4"]],
        ])
        #expect(PodResources(spec).total(.requests) == ["cpu": Quantity(4), "memory": Quantity(1)])
        #expect(PodResources(spec).total(.limits) == ["cpu": Quantity(5)])
    }

    @Test(arguments: [("1", "Deferred", 2), ("3", "Deferred", 3), ("3", "Infeasible", 2)])
    func aResizeHoldsTheLargerAmount(wanted: String, reason: String, held: Int) {
        let pod = CoreV1.Pod([
            "spec": ["containers": [container("a", wanted)]],
            "status": [
                "containerStatuses": [container("a", "2")],
                "conditions": [["type": "PodResizePending", "reason": .string(reason)]],
            ],
        ])
        #expect(PodResources(heldBy: pod).total(.requests) == ["cpu": Quantity(Int64(held))])
        #expect(PodResources(pod.spec).total(.requests)["cpu"]?.canonical == wanted)
    }
}
