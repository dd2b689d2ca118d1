import Basics
import Documents
import Kinds
import Objects
import Testing
import Views

struct DaemonSetTests {
    private var cluster = TestCluster.workloads()
    private var status: AppsV1.DaemonSetStatus {
        .init(cluster.get(.daemonSet, "web")?.status ?? .null)
    }

    private mutating func create(_ spec: JSON = [:]) {
        for number in 2...4 {
            cluster.create(.node, ["metadata": ["name": .string("node-\(number)")]], in: "")
        }
        cluster.create(.daemonSet, Samples.daemonSet(spec: spec))
        run()
    }

    private mutating func run() {
        for _ in 0..<12 {
            cluster.settle()
            for var pod in cluster.activePods.map({ CoreV1.Pod($0) }) where pod.spec.nodeName == ""
            {
                let required = pod.spec.affinity.nodeAffinity
                    .requiredDuringSchedulingIgnoredDuringExecution
                pod.spec.nodeName = required.nodeSelectorTerms[0].matchFields[0].values[0]
                cluster.put(Object(kind: .pod, json: pod.json))
            }
            cluster.runKubelet()
        }
    }

    private mutating func taint(_ node: String, _ key: JSON, _ effect: JSON) {
        cluster.setSpec(.node, node, "taints", [["key": key, "effect": effect]])
    }

    @Test mutating func followsTaintsAndLabels() {
        create()
        taint("node-1", "node.kubernetes.io/unreachable", "NoExecute")
        taint("node-2", "repair", "NoSchedule")
        taint("node-3", "repair", "NoExecute")
        #expect(cluster.activePods.count == 3)
        // The pod that is being evicted counts until it is gone.
        #expect(status.desiredNumberScheduled == 2 && status.numberMisscheduled == 2)
        cluster.update(.daemonSet, "web") {
            $0.set(["disk": "ssd"], at: "spec", "template", "spec", "nodeSelector")
        }
        run()
        #expect(cluster.all(.pod).isEmpty)
        cluster.update(.node, "node-4") { $0.set("ssd", at: "metadata", "labels", "disk") }
        run()
        #expect(cluster.all(.pod).map { CoreV1.Pod($0).spec.nodeName } == ["node-4"])
    }

    @Test(arguments: [false, true])
    mutating func anUpdateKeepsItsLimitsAtEveryCommit(surges: Bool) {
        let limits: JSON = ["maxSurge": surges ? "30%" : 0, "maxUnavailable": surges ? 0 : "30%"]
        create(["updateStrategy": ["rollingUpdate": limits]])
        cluster.check = { cluster in
            let ready = cluster.activePods.filter {
                $0.status["conditions"]?[0]?["status"] == "True"
            }
            #expect(Set(ready.map { $0.spec["nodeName"] }).count >= (surges ? 4 : 2))
            #expect(surges ? cluster.activePods.count <= 6 : cluster.all(.pod).count <= 4)
        }
        cluster.setSpec(.daemonSet, "web", "template", Samples.template(image: "broken"))
        run()
        #expect(cluster.images.filter { $0 == "broken" }.count == 2)
        cluster.setSpec(.daemonSet, "web", "template", Samples.template(image: "web:2"))
        run()
        #expect(cluster.images == Array(repeating: "web:2", count: 4))
        #expect(status.updatedNumberScheduled == 4 && status.numberAvailable == 4)
    }

    @Test mutating func aDrainingPodDoesNotHoldUpASurge() {
        create(["updateStrategy": ["rollingUpdate": ["maxSurge": 1, "maxUnavailable": 0]]])
        for pod in cluster.names(.pod) {
            cluster.update(.pod, pod) { $0.set(["test/stuck"], at: "metadata", "finalizers") }
        }
        for image in ["web:2", "web:3"] {
            cluster.setSpec(.daemonSet, "web", "template", Samples.template(image: image))
            run()
            #expect(cluster.images == Array(repeating: image, count: 4))
            #expect(status.updatedNumberScheduled == 0)
        }
        for pod in cluster.names(.pod) {
            cluster.update(.pod, pod) { $0.set(nil, at: "metadata", "finalizers") }
        }
        run()
        #expect(status.updatedNumberScheduled == 4)
    }

    @Test mutating func repeatedFailuresBackOff() {
        create()
        for expected in [4, 3] {
            cluster.end(cluster.activePods.first { $0.spec["nodeName"] == "node-2" }, code: 1)
            run()
            #expect(cluster.activePods.count == expected)
        }
        cluster.wait(seconds: 2)
        #expect(cluster.activePods.count == 4)
    }
}
