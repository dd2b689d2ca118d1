import Basics
import Documents
import Kinds
import Objects
import Testing
import Views

struct DisruptionTests {
    private var cluster = TestCluster.workloads()

    /// Expected, desired, healthy and allowed.
    private var counts: [Int64] {
        let status = PolicyV1.PodDisruptionBudget(cluster.all(.podDisruptionBudget)[0]).status
        return [
            status.expectedPods, status.desiredHealthy, status.currentHealthy,
            status.disruptionsAllowed,
        ]
    }

    private mutating func protect(_ key: String, _ value: JSON) {
        let spec: JSON = [key: value, "selector": ["matchLabels": ["app": "web"]]]
        cluster.create(.podDisruptionBudget, ["metadata": ["name": "web"], "spec": spec])
        cluster.converge()
    }

    @Test mutating func percentagesReferToTheDeploymentDuringARollout() {
        cluster.create(.deployment, Samples.deployment(replicas: 5))
        protect("maxUnavailable", "30%")
        #expect(counts == [5, 3, 5, 2])
        cluster.setSpec(.deployment, "web", "template", Samples.template(image: "broken"))
        cluster.converge()
        #expect(counts == [5, 3, 4, 1])
    }

    @Test mutating func anAnnouncedDisruptionExpires() {
        cluster.create(
            .replicationController, Samples.deployment(spec: ["selector": ["app": "web"]]))
        protect("minAvailable", "50%")
        let time: JSON = .string(cluster.now.rfc3339)
        var pod = CoreV1.Pod(cluster.activePods[0])
        pod.status.conditions.append(
            .init(["type": "DisruptionTarget", "status": "True", "lastTransitionTime": time]))
        cluster.put(Object(kind: .pod, json: pod.json))
        cluster.update(.podDisruptionBudget, "web", .status) {
            $0.set(time, at: "status", "disruptedPods", pod.metadata.name)
        }
        cluster.settle()
        #expect(counts == [3, 2, 2, 0])
        cluster.wait(seconds: 121)
        #expect(counts == [3, 2, 3, 1])
        #expect(cluster.reason(.pod, pod.metadata.name, "DisruptionTarget") == "NotDeleted")
    }

    @Test mutating func anOwnerWithoutAScaleAllowsNothing() {
        cluster.create(.daemonSet, Samples.daemonSet())
        protect("maxUnavailable", 1)
        #expect(counts == [0, 0, 1, 0])
        #expect(cluster.reason(.podDisruptionBudget, "web", "DisruptionAllowed") == "SyncFailed")
    }

    @Test mutating func anOutOfServiceNodeGivesUpItsTerminatingPods() {
        cluster.create(.statefulSet, Samples.deployment(replicas: 1))
        cluster.converge()
        cluster.delete(.pod, "web-0")
        cluster.wait(seconds: 600)
        #expect(cluster.activePods.isEmpty)
        let taint: JSON = ["key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"]
        cluster.setSpec(.node, "node-1", "taints", [taint])
        #expect(cluster.activePods.map(\.name) == ["web-0"])
    }
}
