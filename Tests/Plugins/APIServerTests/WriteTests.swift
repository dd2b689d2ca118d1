import Basics
import Documents
import HTTP
import Objects
import Testing

extension TestCluster {
    static let services = "/api/v1/namespaces/default/services"

    func send(_ method: String, _ target: String, yaml: String) async -> Answer {
        let type = method == "PATCH" ? "application/apply-patch+yaml" : "application/yaml"
        return await ask(method, target, bytes: Bytes(yaml.utf8), type: type)
    }

    func mergePatch(_ target: String, _ patch: JSON) async -> Answer {
        await ask("PATCH", target, patch, type: "application/merge-patch+json")
    }

    func atOnce(_ count: Int, _ request: @escaping @Sendable (Int) async -> Answer) async
        -> [Answer]
    {
        await withTaskGroup(of: Answer.self) { group in
            for index in 0..<count { group.addTask { await request(index) } }
            var answers: [Answer] = []
            for await answer in group { answers.append(answer) }
            return answers
        }
    }
}

@Suite struct ApplyRequestTests {
    private typealias C = TestCluster

    @Test func createsRepeatsAndRefuses() async throws {
        let cluster = try await TestCluster()
        func apply(_ query: String, _ rest: String) async -> C.Answer {
            await cluster.send(
                "PATCH", "\(C.configMaps)/m?\(query)",
                yaml: "{apiVersion: v1, kind: ConfigMap, \(rest)}")
        }
        let body = "metadata: {name: m}, data: {k: a}"
        #expect(await apply("", body).status == 422)
        #expect(await apply("fieldManager=a", "metadata: {name: other}").status == 400)
        #expect(await apply("fieldManager=a&dryRun=All", body).status == 201)
        let created = await apply("fieldManager=a", body)
        #expect(created.status == 201)
        #expect(await apply("fieldManager=a", body).json == created.json)
        #expect(
            await apply("fieldManager=a", "dta: {}").message.contains(".dta: field not declared"))
        #expect(await apply("fieldManager=a", "metadata: {resourceVersion: '1'}").status == 409)
        #expect(await apply("fieldManager=b", "data: {k: b}").status == 409)
        #expect(await apply("fieldManager=b&force=true", "data: {k: b}").json["data"] == ["k": "b"])
    }

    @Test func concurrentWritersDoNotConflict() async throws {
        let cluster = try await TestCluster()
        let path = C.configMaps + "/m"
        let applies = await cluster.atOnce(8) {
            await cluster.send(
                "PATCH", "\(path)?fieldManager=m\($0)",
                yaml: "{apiVersion: v1, kind: ConfigMap, metadata: {name: m}, data: {a\($0): v}}")
        }
        #expect(applies.map(\.status).sorted() == [200, 200, 200, 200, 200, 200, 200, 201])
        let patches = await cluster.atOnce(40) {
            await cluster.mergePatch(path, ["data": ["p\($0)": "v"]])
        }
        #expect(Set(patches.map(\.status)) == [200])
        #expect(await cluster.ask("GET", path).json["data"]?.objectValue?.count == 48)
    }

    @Test(arguments: ["apis/apps/v1 statefulsets", "api/v1 replicationcontrollers"])
    func scale(resource: String) async throws {
        let cluster = try await TestCluster()
        let path = "/" + resource.split(separator: " ").joined(separator: "/namespaces/default/")
        var object = C.deployment("d")
        if resource.hasPrefix("api/") { object.set(["app": "d"], at: "spec", "selector") }
        try await cluster.create(path, object)
        let target = path + "/d/scale?fieldManager=scaler"
        let body = "{apiVersion: autoscaling/v1, kind: Scale, spec: {replicas: 0}}"
        #expect(await cluster.send("PATCH", target, yaml: body).status == 409)
        let forced = await cluster.send("PATCH", target + "&force=1", yaml: body)
        #expect(forced.json.path("status", "selector") == "app=d")
        let scaled = await cluster.ask("GET", path + "/d").json
        #expect(scaled.path("spec", "replicas") == 0)
        #expect(scaled.path("metadata", "managedFields")?[0]?["subresource"] == "scale")
    }

    @Test func secondVersionsShareTheirObjects() async throws {
        let cluster = try await TestCluster()
        let events = "/apis/events.k8s.io/v1/namespaces/default/events"
        let event = await cluster.send(
            "PATCH", events + "/e?fieldManager=a",
            yaml: """
                {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: e}, note: hi,
                 eventTime: "2026-01-01T00:00:00.000001Z", type: Normal, reason: R, action: A,
                 reportingController: c, reportingInstance: i, regarding: {namespace: default}}
                """)
        #expect(event.json["note"] == "hi", "\(event.text)")
        #expect(await cluster.ask("GET", "/api/v1/events").json["items"]?[0]?["message"] == "hi")
        #expect(await cluster.ask("DELETE", events).json["items"]?[0]?["note"] == "hi")
        let rest = "namespaces/default/horizontalpodautoscalers"
        let target: JSON = ["apiVersion": "apps/v1", "kind": "Deployment", "name": "d"]
        try await cluster.create(
            "/apis/autoscaling/v2/\(rest)",
            ["metadata": ["name": "h"], "spec": ["maxReplicas": 3, "scaleTargetRef": target]])
        let patched = await cluster.mergePatch(
            "/apis/autoscaling/v1/\(rest)/h", ["spec": ["targetCPUUtilizationPercentage": 42]])
        #expect(patched.json["apiVersion"] == "autoscaling/v1")
        let metrics = await cluster.ask("GET", "/apis/autoscaling/v2/\(rest)/h").json.path(
            "spec", "metrics")
        #expect(metrics?[0]?.path("resource", "target", "averageUtilization") == 42)
    }
}

@Suite struct ServiceAllocationTests {
    private static func create(_ cluster: TestCluster, _ name: String, _ spec: String) async
        -> TestCluster.Answer
    {
        await cluster.send(
            "POST", TestCluster.services, yaml: "{metadata: {name: \(name)}, spec: {\(spec)}}")
    }

    private func nodePorts(_ answer: TestCluster.Answer) -> [Int64] {
        answer.json.path("spec", "ports")?.elements.map { $0["nodePort"]?.intValue ?? 0 } ?? []
    }

    @Test func concurrentServicesFillASmallRange() async throws {
        let cluster = try await TestCluster(serviceRange: "10.9.0.0/27")
        let answers = await cluster.atOnce(28) {
            await Self.create(cluster, "s\($0)", "type: NodePort, ports: [{port: 1}]")
        }
        let expected: [String] = (2...30).filter { $0 != 10 }.map { "10.9.0.\($0)" }
        #expect(
            Set(answers.compactMap { $0.json.path("spec", "clusterIP")?.stringValue })
                == Set(expected))
        #expect(Set(answers.flatMap(nodePorts)).count == 28)
        #expect(
            await Self.create(cluster, "more", "ports: [{port: 1}]").message.hasSuffix(
                "range is full"))
        _ = await cluster.ask("DELETE", TestCluster.services + "/s0")
        #expect(await Self.create(cluster, "more", "ports: [{port: 1}]").status == 201)
    }

    @Test func nodePortRules() async throws {
        let cluster = try await TestCluster()
        let shared = await Self.create(
            cluster, "a",
            """
            type: NodePort, ports: [{name: t, port: 53, nodePort: 30053},
              {name: u, port: 53, protocol: UDP, nodePort: 30053},
              {name: s, port: 53, protocol: SCTP}]
            """)
        #expect(nodePorts(shared) == [30053, 30053, 30053])
        for port in [30053, 80] {
            let refused = await Self.create(
                cluster, "b", "type: NodePort, ports: [{port: 1, nodePort: \(port)}]")
            #expect(
                refused.json.path("details", "causes")?[0]?["field"] == "spec.ports[0].nodePort")
        }
        let balancer = await Self.create(
            cluster, "c",
            """
            type: LoadBalancer, externalTrafficPolicy: Local, ports: [{port: 1}],
              allocateLoadBalancerNodePorts: false
            """)
        #expect(nodePorts(balancer) == [0])
        #expect(
            (30000...32767).contains(
                balancer.json.path("spec", "healthCheckNodePort")?.intValue ?? 0))
    }
}

@Suite struct EvictionTests {
    private typealias C = TestCluster

    @Test func concurrentEvictionsStayWithinTheBudget() async throws {
        let cluster = try await TestCluster()
        for index in 0..<7 {
            var pod = C.pod("p\(index)")
            pod.set("node", at: "spec", "nodeName")
            try await cluster.create(C.pods, pod)
            let ready: JSON = ["type": "Ready", "status": index < 6 ? "True" : "False"]
            _ = await cluster.mergePatch(
                "\(C.pods)/p\(index)/status",
                ["status": ["phase": "Running", "conditions": [ready]]])
        }
        @Sendable func evict(_ index: Int, _ query: String = "") async -> C.Answer {
            await cluster.send(
                "POST", "\(C.pods)/p\(index)/eviction?\(query)", yaml: "metadata: {name: p\(index)}"
            )
        }
        let budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
        try await cluster.create(
            budgets, ["metadata": ["name": "b"], "spec": ["minAvailable": 4, "selector": [:]]])
        #expect(await evict(0).headers.first("retry-after") == "10")
        let status: JSON = [
            "observedGeneration": 1, "disruptionsAllowed": 2, "currentHealthy": 6,
            "desiredHealthy": 4,
        ]
        _ = await cluster.mergePatch(budgets + "/b/status", ["status": status])
        #expect(await evict(0, "dryRun=All").status == 201)
        let answers = await cluster.atOnce(6) { await evict($0) }
        #expect(answers.map(\.status).sorted() == [201, 201, 429, 429, 429, 429])
        // A pod that is not ready costs nothing while the budget is met.
        #expect(await evict(6).status == 201)
        #expect(await evict(7).status == 404)
        let budget = await cluster.ask("GET", budgets + "/b").json
        #expect(budget.path("status", "disruptedPods")?.objectValue?.count == 2)
        let pods: [JSON] = await cluster.ask("GET", C.pods).json["items"]?.elements ?? []
        let leaving: [JSON] = pods.filter { $0.path("metadata", "deletionTimestamp") != nil }
        #expect(leaving.count == 3)
        #expect(leaving.last?.path("status", "conditions")?[1]?["type"] == "DisruptionTarget")
    }
}
