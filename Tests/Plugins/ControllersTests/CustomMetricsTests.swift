import Basics
import Controllers
import Documents
import Kinds
import Objects
import Testing

/// Autoscaling of four ready pods on what a metrics adapter reports.
struct CustomMetricsTests {
    private static let custom = "/apis/custom.metrics.k8s.io/v1beta2/namespaces/default/"
    private static let external = "/apis/external.metrics.k8s.io/v1beta1/namespaces/default/"

    private let values: Locked<[MetricQuery: [String]]>
    private var cluster: TestCluster

    /// Like the real feed, the source answers each query on its second call, and only once.
    init() {
        let values = Locked<[MetricQuery: [String]]>([:])
        let asked = Locked<Set<MetricQuery>>([])
        let scaler = Autoscaler { _, query in
            if asked.withLock({ $0.remove(query) == nil && $0.insert(query).inserted }) {
                return nil
            }
            guard let found = values.withLock({ $0[query] }) else {
                return .failure(MetricError("unknown \(query)"))
            }
            let items: [JSON] = found.enumerated().map {
                ["describedObject": ["name": .string("web-\($0)")], "value": .string($1)]
            }
            return .success(["items": .array(items)])
        }
        self.values = values
        cluster = TestCluster.workloads(adding: [scaler])
        for name in ["v1beta2.custom.metrics.k8s.io", "v1beta1.external.metrics.k8s.io"] {
            cluster.put(Object(kind: .apiService, json: ["metadata": ["name": .string(name)]]))
        }
        cluster.create(.statefulSet, Samples.deployment(replicas: 4))
        cluster.converge()
    }

    private mutating func size(_ metrics: JSON...) -> Int64? {
        let spec: JSON = [
            "maxReplicas": 8, "metrics": .array(metrics),
            "behavior": ["scaleDown": ["stabilizationWindowSeconds": 0]],
            "scaleTargetRef": ["apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web"],
        ]
        cluster.create(.horizontalPodAutoscaler, ["metadata": ["name": "web"], "spec": spec])
        cluster.settle()
        cluster.wait(seconds: 1)
        return cluster.get(.statefulSet, "web")?.spec["replicas"]?.intValue
    }

    private var reported: JSON? {
        cluster.get(.horizontalPodAutoscaler, "web")?.status["currentMetrics"]?[0]
    }

    private static func target(_ type: String) -> JSON {
        type == "Value"
            ? ["type": "Value", "value": "10"] : ["type": "AverageValue", "averageValue": "10"]
    }

    private static func queue(_ type: String, name: JSON = "queue") -> JSON {
        let metric: JSON = ["name": name, "selector": ["matchLabels": ["q": "a"]]]
        return ["type": "External", "external": ["metric": metric, "target": target(type)]]
    }

    private static let perPod: JSON = [
        "type": "Pods", "pods": ["metric": ["name": "rps"], "target": target("AverageValue")],
    ]
    private static let perPodQuery = MetricQuery.custom(
        custom + "pods/*/rps?metricLabelSelector=&labelSelector=app%3Dweb")
    private static let queueQuery = MetricQuery.external(external + "queue?labelSelector=q%3Da")

    static let podCases: [([String], Int64)] = [
        (["15", "15", "15", "15"], 6), (["10500m", "10", "10", "10"], 4),
        (["5", "5", "5", "5"], 2),
        (["15", "15"], 4), (["0", "0"], 2), ([], 4),
    ]

    @Test(arguments: podCases)
    mutating func aMetricOfEachPod(samples: [String], expected: Int64) {
        values.withLock { $0[Self.perPodQuery] = samples }
        #expect(size(Self.perPod) == expected)
    }

    static let externalCases: [(String, [String], Int64)] = [
        ("AverageValue", ["25", "36"], 7), ("AverageValue", ["42"], 4), ("AverageValue", ["0"], 1),
        ("Value", ["15"], 6), ("Value", ["5"], 2), ("Value", ["-5"], 1), ("Value", ["8E"], 8),
        ("Value", ["many"], 4), ("Value", [], 4),
    ]

    @Test(arguments: externalCases)
    mutating func anExternalMetric(type: String, series: [String], expected: Int64) {
        values.withLock { $0[Self.queueQuery] = series }
        #expect(size(Self.queue(type)) == expected)
    }

    @Test(arguments: [
        ("networking.k8s.io/v1", "Ingress", "ingresses.networking.k8s.io/other/"),
        ("v1", "Service", "services/other/"), ("v1", "Namespace", "metrics/"),
    ])
    mutating func aMetricOfAnObject(apiVersion: String, kind: String, path: String) {
        values.withLock { $0[.custom(Self.custom + path + "hits?metricLabelSelector=")] = ["60"] }
        let object: JSON = [
            "apiVersion": .string(apiVersion), "kind": .string(kind), "name": "other",
        ]
        let source: JSON = [
            "describedObject": object, "metric": ["name": "hits"],
            "target": Self.target("AverageValue"),
        ]
        #expect(size(["type": "Object", "object": source]) == 6)
        #expect(reported?.path("object", "current", "averageValue") == "15")
    }

    @Test(arguments: [("20", 8), ("1", 4)])
    mutating func aFailingMetricOnlyPreventsScalingDown(value: String, expected: Int64) {
        values.withLock { $0[Self.perPodQuery] = Array(repeating: value, count: 4) }
        #expect(size(Self.perPod, Self.queue("Value")) == expected)
        #expect(cluster.events.contains { $0.hasPrefix("FailedGetExternalMetric ") })
        #expect(reported?.path("pods", "current", "averageValue") == .string(value))
    }

    @Test mutating func aMissingAdapterIsNamed() {
        cluster.delete(.apiService, "v1beta1.external.metrics.k8s.io", in: "")
        #expect(size(Self.queue("Value")) == 4)
        #expect(cluster.events.contains { $0.contains("no APIService serves external.metrics") })
    }
}
