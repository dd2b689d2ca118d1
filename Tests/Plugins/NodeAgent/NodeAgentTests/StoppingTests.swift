import AgentCore
import Basics
import Documents
import Objects
import Testing

/// Stopping is hook, wait, signal.
@Suite struct StoppingTests {
    private func hooked(_ name: String, isSidecar: Bool = false) -> JSON {
        var json: JSON = [
            "name": .string(name), "image": "i", "lifecycle": ["preStop": ["exec": [:]]],
        ]
        if isSidecar { json["restartPolicy"] = "Always" }
        return json
    }

    private func running(_ pod: Object) -> Driver {
        var driver = Driver(pod)
        _ = driver.begin()
        for container in PodDescription(pod).all { _ = driver.started(container.name) }
        return driver
    }

    private func delete(_ pod: Object, _ driver: inout Driver, grace: Int64 = 30) -> [PodAction] {
        var description = PodDescription(pod)
        (description.isBeingDeleted, description.graceSeconds) = (true, grace)
        return driver.lifecycle.podChanged(description, now: driver.now)
    }

    private func finish(_ name: String, _ driver: inout Driver, failure: String? = nil)
        -> [PodAction]
    {
        driver.lifecycle.preStopFinished(name, id: name + "0", failure: failure, now: driver.now)
    }

    private func hooks(_ actions: [PodAction]) -> [String] {
        actions.compactMap { if case .runHook(let name, _, .preStop, _) = $0 { name } else { nil } }
    }

    @Test func `All hooks run at once, and sidecars are signalled last, in reverse`() {
        let sidecars: JSON = [hooked("s", isSidecar: true), hooked("t", isSidecar: true)]
        let pod = PodBuilder.pod("p", containers: [hooked("c")], more: ["initContainers": sidecars])
        var driver: Driver = running(pod)
        let first: [PodAction] = delete(pod, &driver)
        #expect(hooks(first) == ["c", "s", "t"] && first.stops.isEmpty)
        #expect(finish("s", &driver).isEmpty)
        _ = driver.pass(4_000)
        #expect(finish("c", &driver) == [.stopContainer(id: "c0", graceSeconds: 26)])
        #expect(driver.exited("c", code: 0).isEmpty, "the next sidecar is still in its hook")
        #expect(finish("t", &driver).stops == ["t0"])
        _ = driver.pass(60_000)
        #expect(driver.exited("t", code: 137) == [.stopContainer(id: "s0", graceSeconds: 2)])
    }

    @Test func `A sidecar does not wait for an ephemeral container`() {
        let more: JSON = [
            "initContainers": [["name": "s", "image": "i", "restartPolicy": "Always"]],
            "ephemeralContainers": [["name": "e", "image": "i"]],
        ]
        let pod = PodBuilder.pod("p", more: more)
        var driver: Driver = running(pod)
        #expect(delete(pod, &driver).stops == ["c0", "e0"])
        #expect(driver.exited("c", code: 0).stops == ["s0"])
    }

    @Test func `A hook that fails or uses up the grace period leaves two seconds`() {
        let pod = PodBuilder.pod("p", containers: [hooked("c")])
        var driver: Driver = running(pod)
        _ = delete(pod, &driver)
        _ = driver.pass(30_000)
        let actions: [PodAction] = finish("c", &driver, failure: "timed out")
        #expect(actions.events == ["FailedPreStopHook"])
        #expect(actions.last == .stopContainer(id: "c0", graceSeconds: 2))
    }

    @Test func `A shorter grace period ends the wait for the hook, and none skips it`() {
        let pod = PodBuilder.pod("p", containers: [hooked("c")])
        var driver: Driver = running(pod)
        _ = delete(pod, &driver)
        #expect(delete(pod, &driver, grace: 1) == [.stopContainer(id: "c0", graceSeconds: 1)])
        #expect(finish("c", &driver).isEmpty)
        driver = running(pod)
        let actions: [PodAction] = delete(pod, &driver, grace: 0)
        #expect(hooks(actions).isEmpty && actions.stops == ["c0"])
    }

    @Test func `A restart runs the hook too`() {
        var container: JSON = hooked("c")
        container["livenessProbe"] = ["exec": [:], "failureThreshold": 1]
        var driver: Driver = running(PodBuilder.pod("p", containers: [container]))
        let failed: [PodAction] = driver.lifecycle.probeFinished(
            "c", id: "c0", kind: .liveness, succeeded: false, output: "", now: driver.now)
        #expect(hooks(failed) == ["c"] && failed.stops.isEmpty)
        #expect(finish("c", &driver).stops == ["c0"])
    }

    @Test func `Volumes are updated for as long as a container runs`() {
        let pod = PodBuilder.pod("p", more: ["volumes": [["name": "v", "projected": [:]]]])
        var driver: Driver = running(pod)
        _ = delete(pod, &driver, grace: 3_600)
        #expect(driver.lifecycle.wake() == driver.now.advanced(milliseconds: 60_000))
        #expect(driver.pass(60_000) == [.prepareVolumes])
        #expect(driver.exited("c", code: 0).isEmpty)
        #expect(driver.lifecycle.volumesPrepared(failure: nil, now: driver.now) == [.stopSandbox])
        #expect(driver.lifecycle.wake() == nil)
    }
}
