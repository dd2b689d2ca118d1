import AgentCore
import Basics
import Documents
import Objects
import Testing

/// What a new agent starts when the runtime has lost records.
@Suite struct RestartRuleTests {
    private let sandbox = PodSandbox(
        id: "u1", namespace: "default", name: "p", ip: "10.64.1.2", isReady: true)

    private func pod(_ policy: JSON, hasInit: Bool = false) -> Object {
        var more: JSON = ["restartPolicy": policy]
        if hasInit { more["initContainers"] = [["name": "a", "image": "i"]] }
        return PodBuilder.pod("p", more: more)
    }

    private func record(_ name: String, _ state: RuntimeContainer.State) -> RuntimeContainer {
        RuntimeContainer(
            id: name + "0", sandbox: "u1", name: name, attempt: 0, image: "i", state: state,
            startedAt: "2026-01-02T03:04:05Z")
    }

    /// The pod with the status that it has after these steps.
    private func stored(_ pod: Object, _ steps: (inout Driver) -> [PodAction]) -> Object {
        var (driver, result) = (Driver(pod), pod)
        _ = driver.begin()
        _ = steps(&driver)
        result.status = driver.status()
        return result
    }

    /// Answers the volumes and the sandbox, if they are asked for.
    private func starts(_ driver: inout Driver) -> [String] {
        var actions: [PodAction] = driver.pass(0)
        if actions.contains(.prepareVolumes) {
            actions = driver.lifecycle.volumesPrepared(failure: nil, now: driver.now)
        }
        if actions.contains(.runSandbox) {
            actions = driver.lifecycle.sandboxStarted(ip: "10.64.1.2", now: driver.now)
        }
        return actions.starts
    }

    @Test(arguments: ["Never", "OnFailure", "Always"], [true, false])
    func `A lost container follows its restart policy`(policy: String, hasSandbox: Bool) {
        let before: Object = stored(pod(.string(policy))) { $0.started("c") }
        var driver = Driver(before, sandbox: hasSandbox ? sandbox : nil)
        #expect(starts(&driver) == (policy == "Never" ? [] : ["c1"]))
        let status: JSON? = driver.status()["containerStatuses"]?[0]
        let end: JSON? = status?.path(policy == "Never" ? "state" : "lastState", "terminated")
        #expect(end?["reason"] == "ContainerStatusUnknown" && end?["exitCode"] == 137)
        #expect(driver.lifecycle.phase == (policy == "Never" ? "Failed" : "Running"))
    }

    @Test func `A pruned success stays a success`() {
        let both: JSON = [["name": "c", "image": "i"], ["name": "d", "image": "i"]]
        let task = PodBuilder.pod("p", containers: both, more: ["restartPolicy": "OnFailure"])
        let before: Object = stored(task) {
            $0.started("c") + $0.started("d") + $0.exited("c", code: 0)
        }
        var driver = Driver(before, sandbox: sandbox, containers: [record("d", .running)])
        #expect(starts(&driver).isEmpty)
        _ = driver.exited("d", code: 0)
        #expect(driver.lifecycle.phase == "Succeeded")
    }

    @Test func `A start that no status shows counts, unless the runtime knows that it never ran`() {
        var driver = Driver(pod("Never"), sandbox: sandbox, begun: ["c"])
        #expect(starts(&driver).isEmpty && driver.lifecycle.phase == "Failed")
        driver = Driver(
            pod("Never"), sandbox: sandbox, containers: [record("c", .created)], begun: ["c"])
        #expect(starts(&driver) == ["c0"])
    }

    @Test func `A container that was lost during its postStart hook has run`() {
        var hooked: Object = pod("Never")
        hooked.spec.updateEach("containers") { $0["lifecycle"] = ["postStart": ["exec": [:]]] }
        var driver = Driver(stored(hooked) { $0.started("c") }, sandbox: sandbox)
        #expect(starts(&driver).isEmpty)
    }

    /// The status may be from before, during or after the init container.
    @Test(arguments: ["Never", "Always"], 0..<3)
    func `An init container does not run beside the application`(policy: String, steps: Int) {
        let before: Object = stored(pod(.string(policy), hasInit: true)) {
            (steps > 0 ? $0.started("a") : []) + (steps > 1 ? $0.exited("a", code: 0) : [])
        }
        var driver = Driver(before, sandbox: sandbox, containers: [record("c", .running)])
        #expect(starts(&driver).isEmpty)
        #expect(driver.lifecycle.phase == "Running" && driver.condition("Initialized") == "True")
    }

    @Test(arguments: ["Never", "Always"])
    func `A new sandbox repeats the init containers, or fails a pod that may not`(policy: String) {
        let before: Object = stored(pod(.string(policy), hasInit: true)) {
            $0.started("a") + $0.exited("a", code: 0)
        }
        var driver = Driver(before)
        #expect(starts(&driver) == (policy == "Never" ? [] : ["a1"]))
        #expect(driver.status()["reason"] == (policy == "Never" ? "SandboxLost" : nil))
    }

    @Test func `A success in an earlier sandbox does not count for the present one`() {
        let before: Object = stored(pod("Always", hasInit: true)) {
            $0.started("a") + $0.exited("a", code: 0)
                + $0.lifecycle.sandboxLost(now: $0.now, wall: $0.wall)
        }
        let done: RuntimeContainer = record(
            "a", .exited(code: 0, finishedAt: "2026-01-02T03:04:06Z"))
        var driver = Driver(before, sandbox: sandbox, containers: [done])
        #expect(starts(&driver) == ["a1"])
    }

    @Test func `An ephemeral container runs once`() {
        var debugged: Object = pod("Always")
        debugged.spec["ephemeralContainers"] = [["name": "e", "image": "i"]]
        let before: Object = stored(debugged) { $0.started("c") + $0.started("e") }
        var driver = Driver(before, sandbox: sandbox, containers: [record("c", .running)])
        #expect(starts(&driver).isEmpty)
    }
}
