import Basics
import Documents
import Maintenance
import Testing

struct StuckPodsTests {
    private func time(_ seconds: Int64) -> JSON { .string(WallTime(seconds: seconds).rfc3339) }

    /// The condition last changed at second 1000.
    private func pod(hasSandbox: Bool = false, phase: String = "Pending") -> JSON {
        let condition: JSON = [
            "type": "PodReadyToStartContainers", "status": hasSandbox ? "True" : "False",
            "lastTransitionTime": time(1000),
        ]
        return [
            "metadata": ["namespace": "shop", "name": "db", "uid": "1"], "spec": ["nodeName": "a"],
            "status": ["phase": .string(phase), "conditions": [condition]],
        ]
    }

    private func event(_ message: String, at seconds: Int64, uid: String = "1") -> JSON {
        [
            "involvedObject": ["uid": .string(uid)], "lastTimestamp": time(seconds),
            "message": .string(message),
        ]
    }

    private func problem(_ pod: JSON, _ events: [JSON] = [], at seconds: Int64) -> String? {
        StuckPods(failureEvents: events, now: WallTime(seconds: seconds)).problem(pod)
    }

    @Test(arguments: ["Pending", "Running"])
    func theLastFailureIsReportedAtOnce(phase: String) {
        let events = [event("newer", at: 1002), event("older", at: 1001)]
        #expect(problem(pod(phase: phase), events, at: 1002) == "shop/db on a: newer")
    }

    @Test func withoutAFailureAPodGetsAMinute() {
        let unrelated = [event("earlier sandbox", at: 999), event("other pod", at: 1001, uid: "2")]
        #expect(problem(pod(), unrelated, at: 1059) == nil)
        #expect(problem(pod(), unrelated, at: 1060)?.contains("no sandbox since") == true)
    }

    @Test func aPodThatHasOrNeedsNoSandboxIsNotStuck() {
        var deleted = pod()
        deleted.set(time(1001), at: "metadata", "deletionTimestamp")
        var unscheduled = pod()
        unscheduled.set([], at: "status", "conditions")
        let ended = [pod(phase: "Succeeded"), pod(phase: "Failed")]
        for one in ended + [pod(hasSandbox: true), deleted, unscheduled] {
            #expect(problem(one, [event("failed", at: 1001)], at: 9000) == nil)
        }
    }
}
