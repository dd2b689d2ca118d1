import Basics
import Diagnosis
import Documents
import Health
import Kinds
import NetworkFaults
import Objects
import Testing
import Views

struct ClusterFaultsTests {
    private let start: JSON = .string(WallTime(seconds: 1_000).rfc3339)

    private func faults(_ objects: Object..., at seconds: Int64 = 1_001) -> ClusterFaults {
        var view = DiagnosisView(now: WallTime(seconds: seconds))
        for object in objects { view.insert(object) }
        return ClusterFaults(view)
    }

    private func node(_ measured: CoreV1.NodeCondition, ready: JSON = "True", at: Int64 = 1_000)
        -> Object
    {
        var measured = measured
        measured.lastHeartbeatTime = WallTime(seconds: at)
        let all: JSON = [
            measured.json, ["type": "Ready", "status": ready, "lastHeartbeatTime": start],
        ]
        return Object(
            kind: .node, json: ["metadata": ["name": "a"], "status": ["conditions": all]])
    }

    private func pod(volumes: JSON = []) -> Object {
        let condition: JSON = [
            "type": "PodReadyToStartContainers", "status": "False", "lastTransitionTime": start,
        ]
        let json: JSON = [
            "metadata": ["namespace": "shop", "name": "db", "uid": "1"],
            "spec": ["nodeName": "a", "volumes": volumes],
            "status": ["phase": "Pending", "conditions": [condition]],
        ]
        return Object(kind: .pod, json: json)
    }

    private func failure(_ message: JSON) -> Object {
        let json: JSON = [
            "metadata": ["namespace": "shop", "name": "e"], "type": "Warning", "message": message,
            "reason": "FailedCreatePodSandBox", "lastTimestamp": start,
            "involvedObject": ["namespace": "shop", "uid": "1"],
        ]
        return Object(kind: .event, json: json)
    }

    @Test func `An unenforced policy is the cluster's fault, and a failing route is not`() throws {
        func condition(_ area: NetworkFault.Area) throws -> CoreV1.NodeCondition {
            let subject = NetworkFault.Subject(kind: "NetworkPolicy", namespace: "shop", name: "db")
            let fault = NetworkFault(
                area, reason: "Refused", subjects: [subject], message: "no nft")
            return try #require(FaultList(area, of: [fault]).condition)
        }
        #expect(
            faults(node(try condition(.policies))).problems(.enforcement)
                == ["networkpolicy/db in shop is not enforced on a: no nft"])
        #expect(faults(node(try condition(.host)))[.enforcement].count == 1)
        #expect(faults(node(try condition(.policies), at: 900))[.enforcement].isEmpty)
        #expect(faults(node(try condition(.routes)))[.enforcement].isEmpty)
    }

    @Test func `Only the current measurements of a Ready node count`() {
        let blocked = MeasuredCondition.dns.condition(problem: "it fails; port 53")
        #expect(
            faults(node(blocked)).problems(.probes) == ["node/a reports that it fails: port 53"])
        #expect(faults(node(blocked, at: 900))[.probes].isEmpty)
        let lost = faults(node(blocked, ready: "Unknown"), pod(), at: 2_000)
        #expect(ClusterFaults.Area.allCases.filter { !lost[$0].isEmpty } == [.nodes])
        let unknown = faults(node(MeasuredCondition.dns.unknown("no veth")))
        #expect(unknown.summary(.probes)?.hasSuffix("0 of 1 node; not on a: no veth") == true)
    }

    @Test func `A missing sandbox counts unless the pod is to blame`() {
        #expect(faults(pod(), at: 1_059)[.sandboxes].isEmpty)
        #expect(faults(pod(), at: 1_060)[.sandboxes].count == 1)
        #expect(faults(pod(), failure("no address is free"))[.sandboxes].count == 1)
        #expect(faults(pod(), failure("sysctl is invalid"), at: 2_000)[.sandboxes].isEmpty)
        let needy = pod(volumes: [["name": "v", "configMap": ["name": "absent"]]])
        #expect(faults(needy, at: 2_000)[.sandboxes].isEmpty)
    }

    @Test func `Other hosts learn no pod's name`() {
        var report = HealthReport()
        report.add(faults(pod(), at: 2_000))
        let told = report.areas["sandboxes"]?.problems
        #expect(told == ["1 fault; run `martlet status` on a server"])
    }
}
