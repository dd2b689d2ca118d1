import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Scheduler
import Store
import Testing

extension SchedulerTests.Bench {
    fileprivate mutating func put(_ pod: JSON, in namespace: String) {
        var json = pod
        json.set(.string(namespace), at: "metadata", "namespace")
        json.set(
            .string(namespace + (pod["metadata"]?["name"]?.stringValue ?? "")), at: "metadata",
            "uid")
        put(.pod, json)
    }

    fileprivate func boundCount(in namespace: String) -> Int {
        view.all(.pod, in: namespace).count { $0.spec["nodeName"] != nil }
    }

    /// The node of each pod and the devices of each claim.
    fileprivate var decisions: [String: JSON] {
        var all: [String: JSON] = [:]
        for pod in view.all(.pod) { all[pod.uid] = pod.spec["nodeName"] }
        for claim in view.all(.resourceClaim) {
            all[claim.uid] = claim.status.path("allocation", "devices")
        }
        return all
    }

    fileprivate mutating func add(_ kind: ResourceKind, _ name: String, spec: JSON) {
        var metadata: JSON = ["name": .string(name), "uid": .string(kind.plural + name)]
        if kind.isNamespaced { metadata["namespace"] = "default" }
        put(kind, ["metadata": metadata, "spec": spec])
    }

    fileprivate mutating func offer(_ sizes: [Int], on node: String) {
        let devices: [JSON] = sizes.enumerated().map {
            ["name": .string("d\($0)"), "attributes": ["size": ["int": .integer(Int64($1))]]]
        }
        let pool: JSON = ["name": .string(node), "generation": 1, "resourceSliceCount": 1]
        add(
            .resourceSlice, node,
            spec: [
                "driver": "d", "nodeName": .string(node), "pool": pool, "devices": .array(devices),
            ])
    }

    fileprivate mutating func claim(_ name: String, size: Int) {
        let cel: JSON = ["expression": .string("device.attributes['d'].size >= \(size)")]
        let exactly: JSON = ["deviceClassName": "any", "selectors": [["cel": cel]]]
        add(
            .resourceClaim, name,
            spec: ["devices": ["requests": [["name": "r", "exactly": exactly]]]])
    }
}

extension SchedulerTests {
    private func using(_ claim: String) -> JSON {
        ["resourceClaims": [["name": "c", "resourceClaimName": .string(claim)]]]
    }

    @Test func namespacesTakeTurnsWithinAPriority() {
        var bench = Bench()
        bench.put(.node, node("n", pods: "8"))
        for index in 0..<10 {
            bench.put(pod("p\(index)"), in: "early")
            bench.put(pod("p\(index)", created: 9), in: "late")
        }
        for index in 0..<2 { bench.put(pod("p\(index)", spec: ["priority": 1]), in: "urgent") }
        bench.put(pod("p", spec: ["priority": -1]), in: "idle")
        bench.run()
        #expect(["urgent", "early", "late", "idle"].map(bench.boundCount) == [2, 3, 3, 0])
    }

    @Test func cheapPodsOfHigherPriorityGetTheRoomFirst() {
        var bench = Bench()
        bench.put(.node, node("n", pods: "600"))
        bench.put(pod("p"), in: "plain")
        for index in 0..<600 { bench.put(pod("p\(index)", spec: ["priority": 1]), in: "urgent") }
        bench.run()
        #expect(["urgent", "plain"].map(bench.boundCount) == [600, 0])
        #expect(!bench.events.contains { $0.hasPrefix("Preempted") })
    }

    @Test func expensivePodsOfHigherPriorityDelayOthersOnlySoFar() {
        var bench = Bench()
        bench.put(.node, node("n"))
        var spec = repelling(0..<9)
        spec["priority"] = 1000
        for namespace in ["a", "b"] {
            for index in 0..<200 {
                bench.put(pod("p\(index)", cpu: "9", spec: spec), in: namespace)
            }
        }
        bench.run(plansMax: 3)
        bench.put(.pod, pod("plain"))
        bench.run(plansMax: 4)
        #expect(bench.node(of: "plain") == "n")
        #expect(bench.events.count < 200)
        bench.run()
        #expect(bench.events.count == 401)
    }

    @Test func anImportantPodDoesNotPayForItsNamespacesOthers() {
        var bench = Bench()
        bench.put(.node, node("n", pods: "1"))
        bench.add(.deviceClass, "any", spec: [:])
        // Long selectors make one attempt cost more than a namespace may lead by.
        let text = "device.driver == '\(String(repeating: "x", count: 9000))'"
        let selectors = JSON.array(
            Array(repeating: ["cel": ["expression": .string(text)]], count: 8))
        let request: JSON = [
            "name": "r", "exactly": ["deviceClassName": "any", "selectors": selectors],
        ]
        bench.add(.resourceClaim, "c", spec: ["devices": ["requests": [request]]])
        bench.put(.pod, pod("costly", spec: using("c")))
        bench.put(pod("low"), in: "other")
        bench.run(plansMax: 1)
        #expect(bench.scheduled("costly") != nil && bench.count(on: "n") == 0)
        bench.put(.pod, pod("high", spec: ["priority": 1000, "preemptionPolicy": "Never"]))
        bench.run()
        #expect(bench.node(of: "high") == "n")
    }

    @Test func retriesDoNotAddUpToALead() {
        var bench = Bench()
        var spec = repelling(0..<9)
        (spec["priority"], spec["preemptionPolicy"]) = (1000, "Never")
        bench.put(.pod, pod("high", spec: spec))
        bench.put(pod("low"), in: "other")
        for index in 0..<40 {
            bench.put(.node, node("n", pods: "0", labels: ["a": .string("\(index)")]))
            bench.run()
        }
        bench.put(.node, node("n", pods: "1"))
        bench.run()
        #expect(bench.node(of: "high") == "n")
    }

    @Test func onlyARelevantChangeRetriesAPod() {
        var bench = Bench()
        bench.put(.node, node("n"))
        bench.add(.deviceClass, "any", spec: [:])
        bench.offer([1], on: "n")
        bench.claim("c", size: 2)
        bench.put(.pod, pod("waiting", spec: using("c")))
        bench.put(.pod, pod("huge", cpu: "9"))
        bench.run()
        #expect(bench.delayMilliseconds.map { $0 / 1000 } == 300)
        bench.put(.pod, pod("other", spec: ["nodeName": "n"]))
        bench.delete(.pod, "other")
        bench.claim("other", size: 9)
        bench.delete(.resourceClaim, "other")
        #expect(bench.run() == 0)
        bench.offer([2], on: "n")
        bench.put(.node, node("n", cpu: "9"))
        bench.run()
        #expect(bench.count(on: "n") == 2)
    }

    /// Retrying every pod must place none, and cached selectors must decide as fresh ones do.
    @Test(arguments: 0..<20) func noTriggerIsMissing(seed: UInt64) {
        var outcomes: [[String: JSON]] = []
        for sharesResults in [true, false] {
            var random = SeededRandom(seed: seed)
            var bench = Bench()
            bench.scheduler.sharesResults = sharesResults
            bench.add(.deviceClass, "any", spec: [:])
            for step in 0..<100 {
                change(&bench, step: step, &random)
                bench.run()
                let before = bench.decisions
                bench.now = bench.now.adding(seconds: 300)
                bench.isDirty = true
                bench.run()
                #expect(bench.decisions == before, "step \(step)")
            }
            outcomes.append(bench.decisions)
        }
        #expect(outcomes[0] == outcomes[1])
    }

    private func change(_ bench: inout Bench, step: Int, _ random: inout SeededRandom) {
        let (host, claim) = ("n\(random.below(3))", "c\(random.below(4))")
        let labels: JSON = ["app": .string("a\(random.below(2))")]
        var term: JSON = ["topologyKey": "host", "labelSelector": ["matchLabels": labels]]
        if random.below(2) == 0 { term["namespaceSelector"] = [:] }
        let required: JSON = ["requiredDuringSchedulingIgnoredDuringExecution": [term]]
        var spec: JSON = [:]
        var namespace = ["default", "other"][random.below(2)]
        switch random.below(12) {
        case 0:
            let cpu = "\(1 + random.below(4))"
            return bench.put(.node, node(host, cpu: cpu, labels: ["host": .string(host)]))
        case 1: return bench.offer((0..<random.below(3)).map { _ in random.below(3) }, on: host)
        case 2: return bench.claim(claim, size: random.below(3))
        case 3: return bench.delete(.resourceClaim, claim)
        case 4, 5, 6:
            let pods = bench.view.all(.pod)
            if pods.isEmpty { return }
            return bench.apply([.delete(key: pods[random.below(pods.count)].key)])
        case 7, 8: (spec, namespace) = (using(claim), "default")
        case 9: spec = ["affinity": ["podAffinity": required]]
        case 10: spec = ["affinity": ["podAntiAffinity": required]]
        default: break
        }
        var json = pod("p\(step)", cpu: ["100m", "1", "3"][random.below(3)], spec: spec)
        json.set(["app": .string("a\(random.below(2))")], at: "metadata", "labels")
        bench.put(json, in: namespace)
    }
}
