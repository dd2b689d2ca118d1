import Basics
import Documents
import GatewayKinds
import History
import Kinds
import Objects
import Sandbox
import Testing

struct PartialCopyTests {
    private static let urgent: String =
        "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass,"
        + " metadata: {name: urgent}, value: 9}"

    /// A Deployment with one of the ways in which pods get in each other's way.
    private func rival(_ name: String, in namespace: String, _ random: inout SeededRandom) -> String
    {
        func term(_ effect: String, _ app: String, _ namespaces: String) -> String {
            "affinity: {\(effect): {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey:"
                + " rack, labelSelector: {matchLabels: {app: \(app)}},"
                + " namespaceSelector: \(namespaces)}]}},"
        }
        let other: String = name == "new" ? "rival" : "new"
        let pods: [String] = [
            "", term("podAntiAffinity", other, "{}"),
            term("podAntiAffinity", other, "{matchLabels: {tier: gold}}"),
            "initContainers: [{name: first, image: a, resources: {requests: {cpu: 1500m}}}],",
            name == "new" ? term("podAffinity", other, "{matchLabels: {tier: gold}}") : "",
            name == "new" ? "priorityClassName: urgent," : "",
        ]
        return Sample.deployment(
            name, in: namespace, replicas: name == "new" ? 4 : 1 + random.below(2),
            cpu: [200, 900, 1700][random.below(3)], pod: pods[random.below(pods.count)],
            container: random.chance(1, in: 3) ? "ports: [{containerPort: 1, hostPort: 81}]," : "")
    }

    /// Leaves out what depends on the random names of pods and on the delays of watches.
    private func essence(_ report: JSON) -> [String] {
        let items: [String] = (report["items"]?.elements ?? []).map { item in
            let pods: [JSON] = item["pods"]?.elements ?? []
            let fates: [String] = pods.map { pod in
                ["effect", "from", "reason"].map { pod[$0]?.description ?? "" }.joined()
            }
            // Where a pod replaces another, its node depends on which of the two is faster.
            let nodes: [String] =
                pods.contains { $0["from"] != nil } ? [] : pods.compactMap { $0["to"]?.stringValue }
            var rest: JSON = item
            rest["pods"] = nil
            return "\(rest) \(fates.sorted()) \(nodes.sorted())"
        }
        return items + (report["findings"]?.elements ?? []).map { "\($0["id"] ?? .null)" }
            + ["settles", "quiet", "warnings", "notes", "assumptions"].map {
                "\(report[$0] ?? .null)"
            }
    }

    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func aPartialCopyGivesTheAnswerOfAWholeOne(seed: UInt64) async throws {
        var random = SeededRandom(seed: seed)
        let cluster = try await PlannedCluster(nodes: 4, seed: seed)
        var manifests: [String] = [Self.urgent] + Sample.application("shop")
        manifests += Sample.application("wiki")
        for name in ["a", "b", "c"] {
            manifests.append(Sample.namespace(name, tier: ["gold", "none"][random.below(2)]))
            manifests.append(rival("rival", in: name, &random))
        }
        try await cluster.apply(manifests)
        let volume: String =
            cluster.sandbox.object(.persistentVolumeClaim, "wiki", "data-db-0")?
            .spec["volumeName"]?.stringValue ?? ""
        let web: String = Sample.deployment("web", in: "shop", replicas: 2, image: "b")
        let claim: String = """
            {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: taken, namespace: shop},
             spec: {volumeName: \(volume), accessModes: [ReadWriteOnce],
              resources: {requests: {storage: 1Gi}}}}
            """
        let others: [([String], [String: String])] = [
            ([web, Sample.ingress("wiki.test", in: "shop")], [:]),
            ([Sample.database("second", in: "shop"), claim], [:]),
            ([web, Sample.database("db", in: "shop")], ["delete": "true"]),
            ([], ["drain": "node-2"]), ([], ["lose": "rack=3"]), ([Sample.job(in: "a")], [:]),
        ]
        let questions = (0..<2).map { _ in ([rival("new", in: "shop", &random)], [String: String]())
        }
        for (manifests, query) in questions + [others[Int(seed) % others.count]] {
            let quick = try await cluster.plan(manifests, query)
            let plain = try await cluster.plan(manifests, query, isPlain: true)
            #expect(essence(quick.report) == essence(plain.report), "\(manifests) \(query)")
            #expect(quick.questions.first?.isPartial == true)
        }
    }

    @Test func aTenfoldClusterAddsOnlyItsNodesToAPlan() async throws {
        var work: [(objects: Int, commits: Int)] = []
        for size in [1, 10] {
            let cluster = try await PlannedCluster(nodes: 2 * size)
            try await cluster.apply((0..<2 * size).flatMap { Sample.application("app-\($0)") })
            let outcome = try await cluster.plan([
                Sample.deployment("web", in: "app-0", replicas: 2, image: "b"),
                Sample.database("second", in: "app-0"),
            ])
            #expect(outcome.report["settles"] == true && outcome.report["items"]?[1] != nil)
            #expect(outcome.questions.count == 1)
            let question: PlanQuestion = try #require(outcome.questions.first)
            #expect(question.resting.count == 2 * (2 * size - 1))
            work.append((question.objects.count - 2 * size, outcome.commits))
        }
        #expect(work[1].objects == work[0].objects)
        #expect(work[1].commits <= work[0].commits * 5 / 4)
    }

    @Test func aPreemptionInAnotherNamespaceTakesTheWholeCopy() async throws {
        let cluster = try await PlannedCluster(nodes: 1)
        try await cluster.apply([
            Self.urgent, Sample.namespace("batch"),
            Sample.deployment("big", in: "batch", replicas: 1, cpu: 3000),
        ])
        let outcome = try await cluster.plan([
            Sample.deployment(
                "new", in: "default", replicas: 1, cpu: 3000, pod: "priorityClassName: urgent,")
        ])
        #expect(outcome.questions.map(\.isPartial) == [true, false])
        #expect(outcome.report["items"]?[0]?["pods"]?[0]?["effect"] == "preempted")
    }

    @Test func routesAreFollowedIntoOtherNamespaces() async throws {
        let cluster = try await PlannedCluster(nodes: 1)
        let names: [String] = ["shop", "backend", "caller", "stranger"]
        try await cluster.apply(names.flatMap { [Sample.namespace($0), Sample.service(in: $0)] })
        func route(in namespace: String, to target: String) -> PlanQuestion.Stored {
            let reference: JSON = ["name": "web", "namespace": .string(target)]
            let json: JSON = ["spec": ["rules": [["backendRefs": [reference]]]]]
            return (
                GatewayAPI.httpRoute.key(namespace: namespace, name: "web"),
                StoredValue.encode(json)
            )
        }
        let needed = [route(in: "shop", to: "backend"), route(in: "caller", to: "shop")]
        let unrelated = route(in: "stranger", to: "backend")
        try await cluster.sandbox.load(needed + [unrelated])
        let outcome = try await cluster.plan([Sample.service(in: "shop")], ["delete": "true"])
        let keys: Set<Bytes> = Set(try #require(outcome.questions.first).objects.map { $0.key })
        #expect(keys.isSuperset(of: needed.map { $0.key }) && !keys.contains(unrelated.key))
        #expect(
            names.filter { keys.contains(ResourceKind.service.key(namespace: $0, name: "web")) }
                == ["shop", "backend"])
    }
}
