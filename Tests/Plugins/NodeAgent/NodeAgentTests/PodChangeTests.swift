import AgentCore
import Basics
import Documents
import Objects
import Testing

@Suite struct PodChangeTests {
    private func pod(_ fields: JSON = [:], more: JSON = [:]) -> Object {
        var container: JSON = ["name": "c", "image": "i"]
        for member in fields.objectValue ?? JSONObject() { container[member.key] = member.value }
        return PodBuilder.pod("p", containers: [container], more: more)
    }

    private func running(_ pod: Object) -> Driver {
        var driver = Driver(pod)
        _ = driver.begin()
        _ = driver.started("c")
        return driver
    }

    private func deleted(grace: Int64) -> PodDescription {
        var description = PodDescription(pod())
        description.isBeingDeleted = true
        description.graceSeconds = grace
        return description
    }

    @Test func finishedContainersNeedNoTimer() {
        var over = running(pod(more: ["restartPolicy": "Never", "activeDeadlineSeconds": 5]))
        _ = over.exited("c", code: 0)
        #expect(over.lifecycle.wake() == nil)
        var initialized = Driver(pod(more: ["initContainers": [["name": "a", "image": "i"]]]))
        _ = initialized.begin()
        _ = initialized.started("a")
        _ = initialized.exited("a", code: 0)
        #expect(initialized.lifecycle.wake() == nil)
    }

    @Test func failedPullsBackOffUntilTheImageChanges() {
        var driver = Driver(pod())
        _ = driver.begin()
        let error = RuntimeError("ErrImagePull", "not found")
        for seconds: UInt64 in [10, 20, 40, 80, 160, 300, 300] {
            _ = driver.lifecycle.containerFailed("c", error, now: driver.now, wall: driver.wall)
            let waiting: [PodAction] = driver.pass(seconds * 1000 - 1)
            #expect(waiting.events == ["BackOff"] && waiting.starts.isEmpty)
            #expect(driver.pass(1).starts == ["c0"])
        }
        _ = driver.lifecycle.containerFailed("c", error, now: driver.now, wall: driver.wall)
        let fixed = PodDescription(pod(["image": "j"]))
        #expect(driver.lifecycle.podChanged(fixed, now: driver.now).starts == ["c0"])
    }

    @Test func aNewImageRestartsTheContainerUnderAnyPolicy() {
        var driver = running(pod(more: ["restartPolicy": "Never"]))
        let changed = PodDescription(pod(["image": "j"], more: ["restartPolicy": "Never"]))
        #expect(driver.lifecycle.podChanged(changed, now: driver.now).stops == ["c0"])
        #expect(driver.exited("c", code: 143).starts == ["c1"])
        #expect(driver.lifecycle.phase == "Running")
    }

    @Test(arguments: [true, false]) func aReplacementIsReportedInOneStep(starts: Bool) {
        var driver = running(pod())
        let before: JSON = driver.status()
        _ = driver.lifecycle.podChanged(PodDescription(pod(["image": "j"])), now: driver.now)
        #expect(driver.status() == before)
        _ = driver.exited("c", code: 143)
        _ = driver.pass(1_000)
        #expect(driver.status() == before)
        if starts {
            _ = driver.started("c", attempt: 1)
        } else {
            let error = RuntimeError("ErrImagePull", "not found")
            _ = driver.lifecycle.containerFailed("c", error, now: driver.now, wall: driver.wall)
            #expect(driver.pass(10_000).starts == ["c1"])
        }
        #expect(driver.condition("Ready") == (starts ? "True" : "False"))
        #expect(driver.status()["containerStatuses"]?.elements.first?["image"] == "j")
    }

    @Test func aProbedContainerIsUnreadyFromItsExit() {
        let probe: JSON = ["exec": [:]]
        var driver = running(pod(["readinessProbe": probe]))
        _ = driver.lifecycle.probeFinished(
            "c", id: "c0", kind: .readiness, succeeded: true, output: "", now: driver.now)
        let changed = PodDescription(pod(["image": "j", "readinessProbe": probe]))
        _ = driver.lifecycle.podChanged(changed, now: driver.now)
        #expect(driver.condition("Ready") == "True")
        _ = driver.exited("c", code: 143)
        #expect(driver.condition("Ready") == "False")
    }

    @Test(arguments: [nil, "broken"]) func postStartIsAwaited(failure: String?) {
        var driver = running(pod(["lifecycle": ["postStart": ["sleep": ["seconds": 9]]]]))
        #expect(driver.condition("Ready") == "False")
        let actions = driver.lifecycle.postStartFinished(
            "c", id: "c0", failure: failure, now: driver.now)
        #expect(actions.stops.isEmpty == (failure == nil))
        #expect(driver.condition("Ready") == (failure == nil ? "True" : "False"))
    }

    @Test func aTerminatingPodServesAndItsGraceCanShrink() {
        var driver = running(pod())
        #expect(driver.lifecycle.podChanged(deleted(grace: 200), now: driver.now).stops == ["c0"])
        #expect(driver.condition("Ready") == "True")
        #expect(driver.pass(1_000).isEmpty)
        let actions = driver.lifecycle.podChanged(deleted(grace: 1), now: driver.now)
        #expect(actions == [.stopContainer(id: "c0", graceSeconds: 1)])
    }

    @Test func aProbeHasItsOwnGrace() {
        let probe: JSON = ["exec": [:], "failureThreshold": 1, "terminationGracePeriodSeconds": 1]
        var driver = running(pod(["livenessProbe": probe]))
        let actions = driver.lifecycle.probeFinished(
            "c", id: "c0", kind: .liveness, succeeded: false, output: "", now: driver.now)
        #expect(actions.contains(.stopContainer(id: "c0", graceSeconds: 1)))
    }

    @Test(arguments: ["livenessProbe", "startupProbe"])
    func aFailedProbeIsAFailureWhateverTheExitCode(field: String) {
        let probe: JSON = ["exec": [:], "failureThreshold": 1]
        var driver = running(pod([field: probe], more: ["restartPolicy": "OnFailure"]))
        _ = driver.lifecycle.probeFinished(
            "c", id: "c0", kind: field == "startupProbe" ? .startup : .liveness, succeeded: false,
            output: "", now: driver.now)
        #expect(driver.exited("c", code: 0).starts == ["c1"])
        _ = driver.started("c", attempt: 1)
        _ = driver.exited("c", attempt: 1, code: 0)
        #expect(driver.lifecycle.phase == "Succeeded")
    }

    @Test func aMainContainerThatAlwaysRestartsHoldsNoOtherUp() {
        let containers: JSON = [
            ["name": "c", "image": "i", "restartPolicy": "Always"], ["name": "d", "image": "i"],
        ]
        var driver = Driver(PodBuilder.pod("p", containers: containers))
        _ = driver.begin()
        _ = driver.started("d")
        _ = driver.lifecycle.containerFailed(
            "c", RuntimeError("ErrImagePull", ""), now: driver.now, wall: driver.wall)
        #expect(driver.exited("d", code: 1).starts == ["d1"])
    }

    @Test func restartRulesOverrideThePolicy() {
        let rule: JSON = ["action": "Restart", "exitCodes": ["operator": "In", "values": [42]]]
        var driver = running(pod(["restartPolicy": "Never", "restartPolicyRules": [rule]]))
        #expect(driver.exited("c", code: 42).starts == ["c1"])
        _ = driver.started("c", attempt: 1)
        _ = driver.exited("c", attempt: 1, code: 1)
        #expect(driver.lifecycle.phase == "Failed")
    }

    @Test func theDeadlineCountsFromTheStoredStart() {
        var old = pod(more: ["activeDeadlineSeconds": 100])
        old.status["startTime"] = .string(Driver(old).wall.adding(seconds: -90).rfc3339)
        var driver = running(old)
        #expect(driver.pass(9_999).isEmpty)
        #expect(driver.pass(1).stops == ["c0"])
    }

    @Test(arguments: [Int64.min, -1, 0, 99_999_999_999, .max])
    func extremeNumbersNeitherTrapNorSpin(number: Int64) {
        let value: JSON = .integer(number)
        let probe: JSON = [
            "tcpSocket": ["port": value], "initialDelaySeconds": value, "periodSeconds": value,
            "timeoutSeconds": value, "failureThreshold": value,
        ]
        var extreme = pod(
            ["livenessProbe": probe],
            more: ["activeDeadlineSeconds": value, "terminationGracePeriodSeconds": value])
        extreme.status["containerStatuses"] = [
            ["name": "c", "restartCount": value, "containerID": "x"]
        ]
        var driver = running(extreme)
        for _ in 0..<3 {
            guard let wake = driver.lifecycle.wake() else { break }
            #expect(wake > driver.now)
            _ = driver.pass(wake.milliseconds(since: driver.now))
        }
        #expect(driver.status()["reason"] == "DeadlineExceeded")
    }

    @Test func aNewImageResetsTheCrashBackOff() {
        var driver = running(pod())
        for attempt in 0..<3 {
            _ = driver.exited("c", attempt: attempt, code: 1)
            _ = driver.pass(20_000)
            _ = driver.started("c", attempt: attempt + 1)
        }
        #expect(driver.exited("c", attempt: 3, code: 1).starts.isEmpty)
        let changed = PodDescription(pod(["image": "j"]))
        #expect(driver.lifecycle.podChanged(changed, now: driver.now).starts == ["c4"])
        _ = driver.started("c", attempt: 4)
        #expect(driver.exited("c", attempt: 4, code: 1).starts == ["c5"])
    }

    @Test(arguments: [0, 30]) func readinessFollowsTheStartupAfterItsOwnDelay(delay: Int64) {
        let readiness: JSON = ["exec": [:], "initialDelaySeconds": .integer(delay)]
        var driver = running(pod(["startupProbe": ["exec": [:]], "readinessProbe": readiness]))
        let actions = driver.lifecycle.probeFinished(
            "c", id: "c0", kind: .startup, succeeded: true, output: "", now: driver.now)
        #expect(actions.probes == (delay == 0 ? [.readiness] : []))
        #expect(driver.pass(30_000).probes == (delay == 0 ? [] : [.readiness]))
    }
}
