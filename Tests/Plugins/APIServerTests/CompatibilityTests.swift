import Basics
import Documents
import Testing

/// Details of the API that Kubernetes' own clients and tests rely on.
@Suite(.timeLimit(.minutes(2)))
struct CompatibilityTests {
    private typealias C = TestCluster
    private let base = "/api/v1/namespaces/default/"

    @Test func timeoutsAndMetrics() async throws {
        let cluster = try await TestCluster()
        for (text, status) in [
            ("0", 200), ("0s", 200), ("1m30.5s", 200), ("invalid", 400), ("5", 400), ("1d", 400),
        ] {
            #expect(await cluster.ask("GET", "/version?timeout=" + text).status == status)
        }
        let page = await cluster.ask("GET", "/metrics/slis").text
        #expect(page.contains(#"kubernetes_healthcheck{name="ping",type="livez"} 1"#))
    }

    @Test func aDeleteTakesNullForItsOptions() async throws {
        let cluster = try await TestCluster()
        for path in [C.configMaps + "/a", C.configMaps] {
            try await cluster.create(C.configMaps, C.configMap("a"))
            #expect(await cluster.ask("DELETE", path, bytes: Bytes("[]".utf8)).status == 400)
            #expect(await cluster.ask("DELETE", path, bytes: Bytes("null\n".utf8)).status == 200)
            #expect(await cluster.ask("GET", C.configMaps + "/a").status == 404)
        }
    }

    @Test func anEmptyNamespaceListsAllAndNamesNoObject() async throws {
        let cluster = try await TestCluster()
        try await cluster.create("/api/v1/namespaces", ["metadata": ["name": "configmaps"]])
        try await cluster.create(C.configMaps, C.configMap("a"))
        let empty = "/api/v1/namespaces//"
        #expect(await cluster.ask("DELETE", empty + "configmaps").status == 405)
        for rest in ["nodes", "status", "configmaps/a", "namespaces/default/configmaps"] {
            #expect(await cluster.ask("GET", empty + rest).status == 404, "\(rest)")
        }
        // Further slashes mean nothing anywhere else.
        var random = SeededRandom(seed: 1)
        for _ in 0..<50 {
            let gaps = (0..<5).compactMap { _ in ["/", "//", "///"].randomElement(using: &random) }
            let path = zip(gaps, ["api", "v1", "namespaces", "configmaps", ""]).map { $0 + $1 }
            let kind = await cluster.ask("GET", path.joined()).json["kind"]?.stringValue
            #expect(kind == (gaps[3] == "/" ? "Namespace" : "ConfigMapList"), "\(path)")
        }
    }

    @Test func storageVersionHashesAreThoseOfKubernetes() async throws {
        let cluster = try await TestCluster()
        let resources = await cluster.ask("GET", "/api/v1").json["resources"]?.elements ?? []
        #expect(resources.first { $0["name"] == "pods" }?["storageVersionHash"] == "xPOwRZ+Yhw8=")
    }

    @Test func theSystemPriorityClassesExistAndStay() async throws {
        let cluster = try await TestCluster()
        let classes = "/apis/scheduling.k8s.io/v1/priorityclasses"
        #expect(await cluster.ask("DELETE", classes + "/system-node-critical").status == 403)
        let items = await cluster.ask("GET", classes).json["items"]?.elements ?? []
        #expect(items.map { $0["value"]?.intValue } == [2_000_000_000, 2_000_001_000])
    }

    @Test func openAPIHasNoEmptyCollections() async throws {
        let cluster = try await TestCluster()
        let paths = await cluster.ask("GET", "/openapi/v3").json["paths"]?.objectValue?.keys ?? []
        #expect(paths.count > 10)
        for path in paths {
            let text = await cluster.ask("GET", "/openapi/v3/" + path).text
            let isFaulty = [":[]", #""properties":{}"#].contains { text.contains($0) }
            #expect(!isFaulty, "\(path)")
        }
    }

    @Test func aStrategicPatchMayNameAnotherType() async throws {
        let cluster = try await TestCluster()
        try await cluster.create(C.deployments, C.deployment("d"))
        let patch: JSON = ["kind": "Other", "apiVersion": "a/v1", "spec": ["replicas": 5]]
        for path in ["/d/scale", "/d"] {
            for (type, status) in [("strategic-merge", 200), ("merge", 422)] {
                let answer = await cluster.ask(
                    "PATCH", C.deployments + path, patch, type: "application/\(type)-patch+json")
                #expect(answer.status == status)
            }
        }
    }

    @Test func quotaIsCheckedBeforeTheResourceVersionAndFollowsAClaimsStatus() async throws {
        let cluster = try await TestCluster()
        let scope: JSON = [
            "scopeName": "VolumeAttributesClass", "operator": "In", "values": ["gold"],
        ]
        let spec: JSON = [
            "hard": ["persistentvolumeclaims": "1"], "scopeSelector": ["matchExpressions": [scope]],
        ]
        try await cluster.create(
            base + "resourcequotas", ["metadata": ["name": "q"], "spec": spec])
        let claims = base + "persistentvolumeclaims"
        var claim: JSON = ["metadata": ["name": "a"]]
        claim["spec"] = [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
        ]
        try await cluster.create(claims, claim)
        claim["metadata"] = ["name": "b", "resourceVersion": "5"]
        claim.set("gold", at: "spec", "volumeAttributesClassName")
        #expect(await cluster.ask("POST", claims, claim).status == 400)
        _ = await cluster.ask(
            "PATCH", claims + "/a/status", ["status": ["currentVolumeAttributesClassName": "gold"]],
            type: "application/merge-patch+json")
        #expect(await cluster.ask("POST", claims, claim).message.contains("exceeded quota"))
    }

    @Test func devicesCountAgainstQuota() async throws {
        let cluster = try await TestCluster()
        let hard: JSON = ["gpu.deviceclass.resource.k8s.io/devices": "2"]
        try await cluster.create(
            base + "resourcequotas", ["metadata": ["name": "q"], "spec": ["hard": hard]])
        for (count, status) in [(3, 403), (2, 201)] as [(JSON, Int)] {
            let request: JSON = [
                "name": "r", "exactly": ["deviceClassName": "gpu", "count": count],
            ]
            let answer = await cluster.ask(
                "POST", "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims",
                ["metadata": ["name": "c"], "spec": ["devices": ["requests": [request]]]])
            #expect(answer.status == status)
        }
    }

    @Test func claimedDevicesCountAsTheirExtendedResource() async throws {
        let cluster = try await TestCluster()
        let group = "/apis/resource.k8s.io/v1/"
        try await cluster.create(
            group + "deviceclasses",
            ["metadata": ["name": "gpu"], "spec": ["extendedResourceName": "example.com/gpu"]])
        let hard: JSON = ["requests.example.com/gpu": "3"]
        try await cluster.create(
            base + "resourcequotas", ["metadata": ["name": "q"], "spec": ["hard": hard]])
        let main: JSON = [
            "name": "c", "image": "i", "resources": ["limits": ["example.com/gpu": 2]],
        ]
        let pod = await cluster.ask(
            "POST", C.pods, ["metadata": ["name": "p"], "spec": ["containers": [main]]])
        var owner: JSON = ["apiVersion": "v1", "kind": "Pod", "name": "p", "controller": true]
        owner["uid"] = pod.json.path("metadata", "uid")
        // The pod has paid for its first claim.
        for (name, count, status) in [("a", 2, 201), ("b", 2, 403), ("c", 1, 201), ("d", 1, 403)] {
            let exactly: JSON = ["deviceClassName": "gpu", "count": .integer(Int64(count))]
            var claim: JSON = [
                "spec": ["devices": ["requests": [["name": "r", "exactly": exactly]]]]
            ]
            claim["metadata"] = [
                "name": .string(name), "ownerReferences": [owner],
                "annotations": ["resource.kubernetes.io/extended-resource-claim": "true"],
            ]
            let answer = await cluster.ask(
                "POST", group + "namespaces/default/resourceclaims", claim)
            #expect(answer.status == status, "\(name): \(answer.message)")
        }
    }

    @Test func aResizeMustFitItsNodeAndLimitRange() async throws {
        let cluster = try await TestCluster()
        try await cluster.create(
            "/api/v1/nodes", ["metadata": ["name": "n"], "status": ["allocatable": ["cpu": "2"]]])
        let limit: JSON = ["type": "Pod", "min": ["cpu": "500m"]]
        try await cluster.create(
            base + "limitranges", ["metadata": ["name": "l"], "spec": ["limits": [limit]]])
        func pod(_ cpu: JSON) -> JSON {
            let one: JSON = ["name": "c", "image": "i", "resources": ["requests": ["cpu": cpu]]]
            return ["metadata": ["name": "p"], "spec": ["nodeName": "n", "containers": [one]]]
        }
        func resize(_ cpu: JSON) async -> TestCluster.Answer {
            await cluster.ask(
                "PATCH", C.pods + "/p/resize", pod(cpu),
                type: "application/strategic-merge-patch+json")
        }
        try await cluster.create(C.pods, pod("1"))
        #expect(await resize("2").status == 200)
        let large = await resize("3")
        #expect(large.message.hasSuffix("cpu, requested: 3000, allocatable: 2000"))
        #expect(large.json.path("details", "causes") == [["reason": "NodeCapacity"]])
        #expect(
            await resize("100m").message.hasSuffix(
                "minimum cpu usage per Pod is 500m, but request is 100m"))
    }

    @Test func emptyPodLevelResourcesDecideTheClass() async throws {
        let cluster = try await TestCluster()
        let one: JSON = ["name": "c", "image": "i", "resources": ["requests": ["cpu": "1"]]]
        let answer = await cluster.ask(
            "POST", C.pods,
            ["metadata": ["name": "p"], "spec": ["resources": [:], "containers": [one]]])
        #expect(answer.json.path("status", "qosClass") == "BestEffort")
    }

    @Test func onlyTheProtocolsOfOnePortShareANodePortOfANewService() async throws {
        let cluster = try await TestCluster()
        func service(udp: JSON) -> JSON {
            let first: JSON = ["name": "t", "port": 53, "nodePort": 30053]
            let second: JSON = ["name": "u", "port": udp, "protocol": "UDP", "nodePort": 30053]
            return [
                "metadata": ["name": "s"], "spec": ["type": "NodePort", "ports": [first, second]],
            ]
        }
        let refusal = await cluster.ask("POST", base + "services", service(udp: 54))
        #expect(refusal.status == 422 && refusal.message.contains("already allocated"))
        try await cluster.create(base + "services", service(udp: 53))
        #expect(await cluster.ask("PUT", base + "services/s", service(udp: 54)).status == 200)
    }
}
