import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Scheduler
import Store
import Testing

private let hostname = "kubernetes.io/hostname"
private let required = "requiredDuringSchedulingIgnoredDuringExecution"
private let preferred = "preferredDuringSchedulingIgnoredDuringExecution"

private func term(_ app: String, _ key: String) -> JSON {
    ["topologyKey": .string(key), "labelSelector": ["matchLabels": ["app": .string(app)]]]
}

private func spread(_ app: String, _ key: String, _ mode: JSON = "DoNotSchedule") -> JSON {
    var constraint = term(app, key)
    constraint["maxSkew"] = 1
    constraint["whenUnsatisfiable"] = mode
    return ["topologySpreadConstraints": [constraint]]
}

private func rule(_ kind: String, _ term: JSON) -> JSON { ["affinity": [kind: [required: [term]]]] }

private func configuration(_ text: String) throws -> SchedulerConfiguration {
    let head = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n"
    return try SchedulerConfiguration(parsing: Bytes((head + text).utf8))
}

extension SchedulerTests {
    private func member(_ name: String, _ app: String, cpu: String? = nil, _ spec: JSON = [:])
        -> JSON
    {
        var json = pod(name, cpu: cpu, spec: spec)
        json.set(["app": .string(app)], at: "metadata", "labels")
        return json
    }

    private func zoned(_ index: Int, _ zone: Int) -> JSON {
        node("n\(index)", labels: [hostname: .string("n\(index)"), "zone": .string("z\(zone)")])
    }

    private func cluster(_ count: Int, _ scheduler: Scheduler = Scheduler()) -> Bench {
        var bench = Bench()
        bench.scheduler = scheduler
        for index in 0..<count { bench.put(.node, zoned(index, index % 2)) }
        return bench
    }

    private func running(_ name: String, on node: JSON, priority: JSON, cpu: String) -> JSON {
        member(
            name, name, cpu: cpu,
            ["nodeName": node, "priority": priority, "terminationGracePeriodSeconds": 30])
    }

    /// The rules, checked against every pod without an index. Each pod takes one of four cores.
    private func fits(_ pod: Object, _ node: Object, _ view: ClusterView) -> Bool {
        func near(_ node: Object, _ term: JSON) -> [Object] {
            let key = term["topologyKey"]?.stringValue ?? ""
            return view.all(.node).filter { $0.label(key) == node.label(key) }
                .flatMap { view.pods(onNode: $0.name) }
        }
        func count(_ node: Object, _ term: JSON) -> Int {
            near(node, term).count { LabelSelector(stored: term["labelSelector"]).matches($0) }
        }
        func selects(_ term: JSON) -> Bool {
            LabelSelector(stored: term["labelSelector"]).matches(pod)
        }
        func terms(_ pod: Object, _ kind: String) -> [JSON] {
            pod.spec.path("affinity", kind, required)?.elements ?? []
        }
        for term in terms(pod, "podAntiAffinity") where count(node, term) > 0 { return false }
        for term in terms(pod, "podAffinity") where count(node, term) == 0 {
            if !selects(term) || view.all(.node).contains(where: { count($0, term) > 0 }) {
                return false
            }
        }
        for other in view.all(.pod) {
            for term in terms(other, "podAntiAffinity") where selects(term) {
                if near(node, term).contains(where: { $0.uid == other.uid }) { return false }
            }
        }
        for term in pod.spec["topologySpreadConstraints"]?.elements ?? []
        where term["whenUnsatisfiable"] == "DoNotSchedule" {
            let least: Int = view.all(.node).map { count($0, term) }.min() ?? 0
            if count(node, term) - least > (selects(term) ? 0 : 1) { return false }
        }
        return view.pods(onNode: node.name).count < 4
    }

    @Test(arguments: UInt64(1)...4)
    func `Shared results and running counts agree with the plain rules`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var (fast, plain) = (cluster(5), cluster(5))
        plain.scheduler.sharesResults = false
        var bindings = 0
        for step in 0..<80 {
            let (app, key) = ("a\(random.below(3))", random.chance(1, in: 2) ? "zone" : hostname)
            let wish: JSON = ["weight": 50, "podAffinityTerm": term(app, key)]
            let specs: [JSON] = [
                [:], spread(app, key), spread(app, key, "ScheduleAnyway"),
                rule("podAffinity", term(app, key)), rule("podAntiAffinity", term(app, key)),
                ["affinity": ["podAffinity": [preferred: [wish]]]],
            ]
            let (action, index, other) = (random.below(20), random.below(6), random.below(3))
            let old = fast.view.all(.pod).shuffled(using: &random).prefix(2)
            func change(_ bench: inout Bench) {
                switch action {
                case 0: bench.put(.node, zoned(index, other))
                case 1:
                    bench.apply([
                        .delete(key: ResourceKind.node.key(namespace: "", name: "n\(index)"))
                    ])
                case 2:
                    for var pod in old {
                        pod.setLabel("app", app)
                        bench.put(.pod, pod.json)
                    }
                case 3..<10: for pod in old { bench.delete(.pod, pod.name) }
                default:
                    for copy in 0..<2 {
                        bench.put(
                            .pod, member("p\(step)-\(copy)", "a\(other)", cpu: "1", specs[index]))
                    }
                }
                bench.events = []
            }
            change(&fast)
            change(&plain)
            var replay = fast
            fast.run()
            plain.run()
            try #require(fast.events == plain.events)
            for event in fast.events where event.hasPrefix("Scheduled") {
                let words = event.split { $0 == " " || $0 == "/" }.map(String.init)
                let pod = try #require(fast.view.object(.pod, "default", words[4]))
                #expect(fits(pod, try #require(fast.view.object(.node, "", words[6])), replay.view))
                replay.put(.pod, pod.json)
                bindings += 1
            }
            for pod in fast.view.all(.pod) where fast.node(of: pod.name) == nil {
                #expect(!fast.view.all(.node).contains { fits(pod, $0, fast.view) })
            }
        }
        #expect(bindings > 20)
    }

    @Test(arguments: [4, 110])
    func `Shared footprints and kept node scores change no decision`(nodes: Int) throws {
        var random = SeededRandom(seed: UInt64(nodes))
        var benches = [cluster(nodes), cluster(nodes)]
        benches[1].scheduler.sharesResults = false
        let heavy: JSON = ["requests": ["cpu": "2"]]
        let specs: [JSON] = [
            [:], ["overhead": ["cpu": "1"]], ["resources": heavy], ["priority": 5],
            ["initContainers": [["name": "i", "resources": heavy]]],
            ["initContainers": [["name": "i", "resources": heavy, "restartPolicy": "Always"]]],
            ["containers": [["name": "main", "ports": [["hostPort": 80]]]]],
            ["nodeSelector": ["zone": "z1"]], ["tolerations": [["operator": "Exists"]]],
        ]
        for step in 0..<120 {
            let spec = specs[random.below(specs.count)]
            let new = pod("p\(step)", cpu: "500m", owner: "rs\(random.below(2))", spec: spec)
            var changed = zoned(random.below(nodes), random.below(2))
            changed.set(.bool(random.chance(1, in: 3)), at: "spec", "unschedulable")
            var old = benches[0].view.all(.pod).randomElement(using: &random)
            old?.json.set(
                [["name": "main", "resources": heavy]], at: "status", "containerStatuses")
            let action = random.below(8)
            for side in 0..<2 {
                if action == 0 { benches[side].put(.node, changed) }
                if action == 1, let old { benches[side].put(.pod, old.json) }
                if action > 1, step > 8, let old { benches[side].delete(.pod, old.name) }
                benches[side].put(.pod, new)
                benches[side].run()
            }
            try #require(benches[0].events == benches[1].events)
        }
        #expect(benches[0].events.count { $0.hasPrefix("Scheduled") } > 30)
    }

    @Test func `Sampling still finds the last free node`() {
        var bench = cluster(150)
        for index in 0...150 {
            bench.put(.pod, member("p\(index)", "a", rule("podAntiAffinity", term("a", hostname))))
        }
        bench.run()
        #expect((0..<150).allSatisfy { bench.count(on: "n\($0)") == 1 })
    }

    @Test func `A plan that was not committed is made again`() {
        var bench = cluster(1)
        bench.put(.pod, pod("first", cpu: "4"))
        bench.put(.pod, pod("second", cpu: "4"))
        var context = ReconcileContext(view: bench.view, now: bench.now, random: .init(seed: 1))
        let key = ObjectReference(.pod, namespace: "", name: "pending")
        #expect(bench.scheduler.reconcile(key, &context).writes.count == 2)
        bench.run()
        #expect(bench.node(of: "first") == "n0")
        #expect(bench.scheduled("second")?["reason"] == "Unschedulable")
    }

    @Test func `Pod-level requests, missing labels and too few domains keep pods waiting`() {
        var bench = cluster(2)
        bench.put(.pod, pod("large", spec: ["resources": ["requests": ["cpu": "1000"]]]))
        bench.put(.pod, member("racked", "a", spread("a", "rack")))
        var wide = spread("b", "zone")
        wide.updateEach("topologySpreadConstraints") { $0["minDomains"] = 3 }
        for name in ["b1", "b2", "b3"] { bench.put(.pod, member(name, "b", wide)) }
        bench.run()
        let waiting = bench.view.all(.pod).map(\.name).filter { bench.node(of: $0) == nil }
        #expect(waiting == ["b3", "large", "racked"])
    }

    @Test func `A namespace selector follows the labels of namespaces`() {
        var bench = cluster(2)
        var selecting = term("db", hostname)
        selecting["namespaceSelector"] = ["matchLabels": ["team": "x"]]
        bench.put(.pod, member("db", "db", ["nodeName": "n1"]))
        bench.put(.pod, member("web", "web", rule("podAffinity", selecting)))
        bench.run()
        #expect(bench.node(of: "web") == nil)
        bench.put(.namespace, ["metadata": ["name": "default", "labels": ["team": "x"]]])
        bench.run()
        #expect(bench.node(of: "web") == "n1")
    }

    @Test func `Images and preferences outweigh an emptier node`() {
        var bench = cluster(3)
        var cached = zoned(2, 0)
        cached.set([["names": ["web:1"], "sizeBytes": 900_000_000]], at: "status", "images")
        bench.put(.node, cached)
        bench.put(.pod, member("db", "db", ["nodeName": "n1"]))
        let wish: JSON = ["weight": 1, "podAffinityTerm": term("db", hostname)]
        bench.put(.pod, member("near", "web", ["affinity": ["podAffinity": [preferred: [wish]]]]))
        bench.put(.pod, member("plain", "a"))
        bench.put(.pod, member("spread", "a", spread("a", "zone", "ScheduleAnyway")))
        bench.run()
        #expect(["near", "plain", "spread"].map(bench.node) == ["n1", "n2", "n1"])
    }

    @Test func `Preemption takes the least important pods and keeps their room`() throws {
        var bench = cluster(1)
        bench.put(.pod, running("a", on: "n0", priority: 1, cpu: "1"))
        bench.put(.pod, running("b", on: "n0", priority: 2, cpu: "1"))
        bench.put(.pod, running("c", on: "n0", priority: 3, cpu: "2"))
        bench.put(
            .pod, pod("polite", cpu: "4", spec: ["priority": 8, "preemptionPolicy": "Never"]))
        bench.put(.pod, pod("vip", cpu: "2", spec: ["priority": 9]))
        bench.run()
        let victims = bench.view.all(.pod).filter(\.isBeingDeleted)
        try #require(victims.map(\.name) == ["a", "b"])
        #expect(victims[0].status["conditions"]?[0]?["type"] == "DisruptionTarget")
        bench.delete(.pod, "a")
        bench.put(.pod, pod("small", cpu: "1"))
        bench.run()
        #expect(bench.node(of: "small") == nil)
        bench.delete(.pod, "b")
        bench.run()
        #expect(bench.view.pods(onNode: "n0").map(\.name) == ["c", "vip"])
        #expect(bench.view.object(.pod, "default", "vip")?.status["nominatedNodeName"] == nil)
    }

    @Test func `Preemptors in one plan share a disruption budget`() {
        var bench = cluster(3)
        bench.put(.pod, running("a", on: "n0", priority: 1, cpu: "4"))
        bench.put(.pod, running("b", on: "n1", priority: 2, cpu: "4"))
        bench.put(.pod, running("c", on: "n2", priority: 3, cpu: "4"))
        let guarded: JSON = ["key": "app", "operator": "In", "values": ["a", "b"]]
        let budget: JSON = [
            "metadata": ["name": "ab", "namespace": "default"],
            "spec": ["selector": ["matchExpressions": [guarded]]],
            "status": ["disruptionsAllowed": 1],
        ]
        bench.put(.podDisruptionBudget, budget)
        for name in ["x", "y"] { bench.put(.pod, pod(name, cpu: "4", spec: ["priority": 9])) }
        bench.run()
        #expect(bench.view.all(.pod).filter(\.isBeingDeleted).map(\.name) == ["a", "c"])
        #expect(bench.view.all(.podDisruptionBudget).first?.status["disruptionsAllowed"] == 0)
    }

    @Test func `Profiles choose plugins and their arguments`() throws {
        let text = """
            profiles:
            - schedulerName: packer
              pluginConfig:
              - {name: NodeResourcesFit, args: {scoringStrategy: {type: MostAllocated}}}
            - schedulerName: reckless
              plugins: {filter: {disabled: [{name: NodeResourcesFit}]}}
            """
        #expect(try configuration(text).warnings.count == 1)
        var bench = cluster(2, Scheduler(try configuration(text)))
        for name in ["a", "b", "c"] {
            bench.put(.pod, pod(name, cpu: "1", spec: ["schedulerName": "packer"]))
        }
        bench.put(.pod, pod("huge", cpu: "99", spec: ["schedulerName": "reckless"]))
        bench.put(.pod, pod("plain"))
        bench.run()
        #expect(["a", "b", "c", "plain"].map(bench.node) == ["n0", "n0", "n0", nil])
        #expect(bench.node(of: "huge") != nil)
    }

    @Test(arguments: [
        ("profile: []", "profile: unknown field"),
        ("profiles: {}", "profiles: must be a list"),
        ("percentageOfNodesToScore: 101", "from 0 to 100"),
        ("profiles: [{schedulerName: a}, {schedulerName: a}]", "[1].schedulerName: a is listed"),
        ("profiles: [{plugins: {score: {enabled: [{name: X}]}}}]", "[0].name: unknown plugin"),
        ("profiles: [{plugins: {score: {enabled: [{name: NodePorts}]}}}]", "not a score plugin"),
        ("extenders: [{urlPrefix: 'localhost:80'}]", "extenders[0].urlPrefix"),
        ("extenders: [{urlPrefix: 'http://localhost', httpTimeout: soon}]", "httpTimeout"),
        ("extenders: [{urlPrefix: 'http://localhost', prioritizeVerb: p}]", "weight"),
    ])
    func `A mistake in the file is named`(text: String, expected: String) {
        let error = #expect(throws: SchedulerError.self) { try configuration(text) }
        #expect(error?.description.contains(expected) == true)
    }
}
