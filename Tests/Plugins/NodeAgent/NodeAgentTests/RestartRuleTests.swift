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

    @Test func `A start that no status shows counts, also if the runtime has yet to finish it`() {
        var driver = Driver(pod("Never"), sandbox: sandbox, begun: ["c"])
        #expect(starts(&driver).isEmpty && driver.lifecycle.phase == "Failed")
        driver = Driver(
            pod("Never"), sandbox: sandbox, containers: [record("c", .created)], begun: ["c"])
        #expect(starts(&driver).isEmpty && driver.lifecycle.phase == "Failed")
        driver = Driver(pod("Never"), sandbox: sandbox, containers: [record("c", .created)])
        #expect(starts(&driver) == ["c0"])
    }

    @Test(arguments: ["Never", "OnFailure"], ["RunContainerError", "CreateContainerError"])
    func `A start with an unknown outcome counts as a run`(policy: String, reason: String) {
        var driver = Driver(pod(.string(policy)))
        _ = driver.begin()
        _ = driver.lifecycle.containerFailed(
            "c", RuntimeError(reason, "timed out"), now: driver.now, wall: driver.wall)
        let isSpent: Bool = policy == "Never" && reason == "RunContainerError"
        #expect(driver.pass(60_000).starts == (isSpent ? [] : ["c0"]))
        #expect(driver.lifecycle.phase == (isSpent ? "Failed" : "Pending"))
    }

    @Test(arguments: [StopCause.unhealthy, .outdated], [true, false])
    func `A stop for a restart outlives the agent`(cause: StopCause, hasEnded: Bool) {
        let before: Object = stored(pod("OnFailure")) { $0.started("c") }
        let found = record("c", hasEnded ? .exited(code: 0, finishedAt: "") : .running)
        var driver = Driver(before, sandbox: sandbox, containers: [found], stops: ["c0": cause])
        _ = driver.pass(0)
        var actions = driver.lifecycle.volumesPrepared(failure: nil, now: driver.now)
        #expect(actions.stops == (hasEnded ? [] : ["c0"]))
        if !hasEnded { actions = driver.exited("c", code: 0) }
        #expect(actions.starts == ["c1"])
    }

    @Test(arguments: [true, false])
    func `A restart of all containers outlives the agent`(wasSeen: Bool) {
        let codes: JSON = ["operator": "In", "values": [42]]
        let rules: JSON = [["action": "RestartAllContainers", "exitCodes": codes]]
        let both: JSON = [
            ["name": "c", "image": "i", "restartPolicy": "Never", "restartPolicyRules": rules],
            ["name": "d", "image": "i"],
        ]
        let task = PodBuilder.pod("p", containers: both, more: ["restartPolicy": "Never"])
        let before: Object = stored(task) {
            $0.started("c") + $0.started("d") + (wasSeen ? $0.exited("c", code: 42) : [])
        }
        let found = [record("c", .exited(code: 42, finishedAt: "")), record("d", .running)]
        var driver = Driver(before, sandbox: sandbox, containers: found)
        #expect(starts(&driver).isEmpty)
        #expect(driver.exited("d", code: 137).starts == ["c1", "d1"])
    }

    @Test func `A container whose postStart hook has failed is stopped by the next agent`() {
        var driver = Driver(
            pod("Always"), sandbox: sandbox, containers: [record("c", .running)],
            stops: ["c0": .hookFailed])
        _ = driver.pass(0)
        #expect(driver.lifecycle.volumesPrepared(failure: nil, now: driver.now).stops == ["c0"])
        #expect(driver.condition("Ready") == "False")
    }

    @Test func `A shutdown that has begun to end a pod outlives the agent`() {
        let before: Object = stored(pod("Always")) {
            $0.started("c") + $0.lifecycle.shutDown(withinSeconds: 30, now: $0.now)
        }
        var driver = Driver(before)
        #expect(starts(&driver).isEmpty && driver.lifecycle.phase == "Failed")
    }

    @Test func `A pod that waits for its rejection does not look admitted`() {
        var driver = Driver(pod("Always"))
        let due: MonotonicTime = driver.now.advanced(milliseconds: 5_000)
        driver.lifecycle.rejection = (RuntimeError("OutOfcpu", "no room"), due)
        #expect(driver.pass(0).isEmpty && driver.status()["startTime"] == nil)
    }

    @Test(arguments: [true, false])
    func `A new sandbox waits for a start in the lost one`(succeeds: Bool) {
        var driver = Driver(pod("Always"))
        _ = driver.begin()
        #expect(
            !driver.lifecycle.sandboxLost(now: driver.now, wall: driver.wall).contains(.runSandbox))
        let actions: [PodAction] =
            succeeds
            ? driver.started("c")
            : driver.lifecycle.containerFailed(
                "c", RuntimeError(RuntimeError.interrupted, ""), now: driver.now, wall: driver.wall)
        #expect(actions.contains(.runSandbox))
        let next = driver.lifecycle.sandboxStarted(ip: "10.64.1.3", now: driver.now)
        #expect(next.starts == [succeeds ? "c1" : "c0"])
    }

    @Test func `Later init containers count from zero in a new sandbox, also for the next agent`() {
        var task: Object = pod("Always", hasInit: true)
        task.spec["initContainers"] = [["name": "a", "image": "i"], ["name": "b", "image": "i"]]
        func counts(_ status: JSON) -> [JSON?] {
            (status["initContainerStatuses"]?.elements ?? []).map { $0["restartCount"] }
        }
        let before: Object = stored(task) {
            _ =
                $0.started("a") + $0.exited("a", code: 0) + $0.started("b")
                + $0.exited("b", code: 0)
            _ = $0.started("c") + $0.lifecycle.sandboxLost(now: $0.now, wall: $0.wall)
            _ = $0.lifecycle.sandboxStarted(ip: "10.64.1.3", now: $0.now)
            #expect(
                ($0.started("a", attempt: 1) + $0.exited("a", attempt: 1, code: 0)).starts == ["b1"]
            )
            return $0.started("b", attempt: 1)
        }
        #expect(counts(before.status) == [1, 0])
        var second: RuntimeContainer = record("b", .running)
        (second.id, second.attempt) = ("b1", 1)
        #expect(counts(Driver(before, sandbox: sandbox, containers: [second]).status()) == [1, 0])
    }

    @Test func `A debug container's missing volume holds up no other container`() {
        var task: Object = pod("Always")
        task.spec["volumes"] = [["name": "map", "configMap": ["name": "m"]]]
        var driver = Driver(task)
        _ = driver.begin() + driver.started("c")
        task.spec["ephemeralContainers"] = [
            ["name": "e", "image": "i", "volumeMounts": [["name": "map", "mountPath": "/v"]]]
        ]
        #expect(
            driver.lifecycle.podChanged(PodDescription(task), now: driver.now) == [.prepareVolumes])
        #expect(driver.exited("c", code: 1).starts == ["c1"])
        #expect(driver.lifecycle.volumesPrepared(failure: "absent", now: driver.now).starts.isEmpty)
        #expect(driver.pass(1_000) == [.prepareVolumes])
        #expect(driver.lifecycle.volumesPrepared(failure: nil, now: driver.now).starts == ["e0"])
    }

    @Test func `API data stays current while the setup of an adopted pod fails`() {
        var before: Object = stored(pod("Always")) { $0.started("c") }
        before.spec["volumes"] = [["name": "map", "configMap": ["name": "m"]]]
        var driver = Driver(before, sandbox: sandbox, containers: [record("c", .running)])
        _ = driver.pass(0)
        let actions = driver.lifecycle.volumesPrepared(failure: "no driver", now: driver.now)
        #expect(actions.contains(.prepareVolumes) && driver.lifecycle.isRefreshingVolumes)
        #expect(driver.pass(1_000).isEmpty)
        #expect(
            driver.lifecycle.volumesPrepared(failure: nil, now: driver.now) == [.prepareVolumes])
        #expect(!driver.lifecycle.isRefreshingVolumes)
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
