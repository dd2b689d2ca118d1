import Basics
import Controllers
import Documents
import Kinds
import Objects
import Testing
import Views

struct AutoscalerTests {
    private let usage: Locked<[Int]>
    private var cluster: TestCluster

    /// Four ready pods that request 100m each.
    init() {
        let usage = Locked<[Int]>([])
        let scaler = Autoscaler { _, _ in
            let items: [JSON] = usage.withLock { $0 }.enumerated().map { ordinal, milli in
                let main: JSON = ["name": "main", "usage": ["cpu": .string("\(milli)m")]]
                let metadata: JSON = ["name": .string("web-\(ordinal)")]
                return ["metadata": metadata, "window": "10.5s", "containers": [main]]
            }
            return items.isEmpty
                ? .failure(MetricError("down")) : .success(["items": .array(items)])
        }
        self.usage = usage
        cluster = TestCluster.workloads(adding: [scaler])
        var set = AppsV1.StatefulSet(Samples.deployment(replicas: 4))
        set.spec.template.spec.containers[0].resources.requests["cpu"] = "100m"
        cluster.create(.statefulSet, set.json)
        run(seconds: 20)
    }

    private mutating func run(seconds: Int64) {
        cluster.converge()
        for var pod in cluster.activePods where pod.status["startTime"] == nil {
            pod.status["startTime"] = .string(cluster.now.rfc3339)
            cluster.put(pod)
        }
        cluster.wait(seconds: seconds)
    }

    private var replicas: Int { Int(cluster.all(.statefulSet)[0].spec["replicas"]?.intValue ?? -1) }
    private let immediate: JSON = ["scaleDown": ["stabilizationWindowSeconds": 0]]

    private func reason(_ type: JSON) -> String? {
        cluster.reason(.horizontalPodAutoscaler, "web", type)
    }

    /// The default target is 80% of the CPU request.
    private mutating func create(_ samples: [Int], _ spec: JSON = [:], name: JSON = "web") {
        usage.withLock { $0 = samples }
        var spec = spec
        spec["maxReplicas"] = 10
        spec["scaleTargetRef"] = ["apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web"]
        cluster.create(.horizontalPodAutoscaler, ["metadata": ["name": name], "spec": spec])
        cluster.settle()
    }

    @Test func boundsApplyToATargetWithoutASelector() {
        var cluster = TestCluster([Autoscaler { _, _ in .success([:]) }])
        let metadata: JSON = ["name": "web", "namespace": "default"]
        let target: JSON = ["metadata": metadata, "spec": ["replicas": 1]]
        cluster.put(Object(kind: .replicaSet, json: target))
        let spec: JSON = [
            "minReplicas": 3, "maxReplicas": 5,
            "scaleTargetRef": ["apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web"],
        ]
        cluster.create(.horizontalPodAutoscaler, ["metadata": metadata, "spec": spec])
        cluster.settle()
        cluster.wait(seconds: 16)
        #expect(cluster.get(.replicaSet, "web")?.spec["replicas"] == 3)
        let reason = cluster.reason(.horizontalPodAutoscaler, "web", "ScalingActive")
        #expect(reason == "InvalidSelector")
    }

    static let cases: [([Int], Int)] = [
        ([120, 120, 120, 120], 6), ([87, 87, 87, 87], 4), ([40, 40, 40, 40], 2), ([0, 0, 0, 0], 1),
        ([900, 900, 900, 900], 8), ([120, 120], 4), ([0, 0], 3), ([], 4),
    ]

    @Test(arguments: cases)
    mutating func sizeFollowsUsage(samples: [Int], expected: Int) {
        create(samples, ["behavior": immediate])
        #expect(replicas == expected)
    }

    @Test mutating func scalingDownWaitsFiveMinutes() {
        create([20, 20, 20, 20], ["minReplicas": 2])
        run(seconds: 290)
        #expect(replicas == 4 && reason("AbleToScale") == "ScaleDownStabilized")
        run(seconds: 20)
        #expect(replicas == 2 && reason("ScalingLimited") == "TooFewReplicas")
    }

    @Test(arguments: [("Min", [5, 5, 6]), ("Max", [6, 6, 9]), ("Disabled", [4, 4, 4])])
    mutating func policiesLimitEachPeriod(choice: String, sizes: [Int]) {
        let pods: JSON = ["type": "Pods", "value": 1, "periodSeconds": 60]
        let half: JSON = ["type": "Percent", "value": 50, "periodSeconds": 60]
        let rules: JSON = ["selectPolicy": .string(choice), "policies": [pods, half]]
        create(Array(repeating: 900, count: 10), ["behavior": ["scaleUp": rules]])
        for size in sizes {
            #expect(replicas == size && reason("ScalingLimited") == "ScaleUpLimit")
            run(seconds: 35)
        }
    }

    @Test mutating func anUnsupportedMetricBlocksOnlyScalingDown() {
        let target: JSON = ["type": "AverageValue", "averageValue": "50m"]
        let queue: JSON = ["metric": ["name": "queue"], "target": target]
        let cpu: JSON = ["name": "cpu", "container": "main", "target": target]
        let metrics: JSON = [
            ["type": "External", "external": queue],
            ["type": "ContainerResource", "containerResource": cpu],
        ]
        create([1, 1, 1, 1], ["metrics": metrics, "behavior": immediate])
        #expect(replicas == 4 && reason("ScalingActive") == "FailedGetExternalMetric")
        usage.withLock { $0 = [60, 60, 60, 60] }
        run(seconds: 16)
        #expect(replicas == 5)
    }

    @Test mutating func targetsThatSharePodsAreAmbiguous() {
        var twin = Samples.deployment(replicas: 1)
        twin.set("twin", at: "metadata", "name")
        cluster.create(.replicaSet, twin)
        let target: JSON = ["apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "twin"]
        let spec: JSON = ["maxReplicas": 2, "scaleTargetRef": target]
        cluster.create(.horizontalPodAutoscaler, ["metadata": ["name": "twin"], "spec": spec])
        cluster.settle()
        create([200, 200, 200, 200])
        #expect(replicas == 4 && reason("ScalingActive") == "AmbiguousSelector")
        cluster.delete(.horizontalPodAutoscaler, "twin")
        run(seconds: 16)
        #expect(reason("ScalingActive") != "AmbiguousSelector")
    }

    @Test mutating func conditionsSayWhyNothingScales() {
        create([80, 80, 80, 80], name: "first")
        create([200, 200, 200, 200])
        #expect(replicas == 4 && reason("ScalingActive") == "AmbiguousSelector")
        cluster.setSpec(.statefulSet, "web", "replicas", 0)
        run(seconds: 16)
        #expect(replicas == 0 && reason("ScalingActive") == "ScalingDisabled")
        cluster.delete(.statefulSet, "web")
        run(seconds: 16)
        #expect(reason("AbleToScale") == "FailedGetScale")
    }
}
