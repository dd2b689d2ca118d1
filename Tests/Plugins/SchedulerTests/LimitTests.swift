import Documents
import Kinds
import Objects
import Reconciling
import Store
import Testing

extension SchedulerTests {
    /// Terms against every pod on the same host.
    func repelling(_ numbers: Range<Int>, everywhere: Bool = false) -> JSON {
        let terms: [JSON] = numbers.map { number in
            let rule: JSON = ["key": .string("k\(number)"), "operator": "DoesNotExist"]
            var term: JSON = ["topologyKey": "host", "labelSelector": ["matchExpressions": [rule]]]
            if everywhere { term["namespaceSelector"] = [:] }
            return term
        }
        let required = "requiredDuringSchedulingIgnoredDuringExecution"
        var spec: JSON = [:]
        spec.set(.array(terms), at: "affinity", "podAntiAffinity", required)
        return spec
    }

    @Test func aPodBeyondALimitIsRefusedWithAnEvent() {
        var bench = Bench()
        bench.put(.node, node("n", labels: ["host": "n"]))
        bench.put(.pod, pod("terms", spec: repelling(0..<65)))
        let tolerations = JSON.array(Array(repeating: ["operator": "Exists"], count: 5001))
        bench.put(.pod, pod("values", spec: ["tolerations": tolerations]))
        bench.put(.pod, pod("within", spec: repelling(0..<64)))
        bench.run()
        #expect(bench.count(on: "n") == 1 && bench.node(of: "within") == "n")
        let refusals = bench.events.filter { $0.hasPrefix("FailedScheduling: The pod exceeds") }
        #expect(refusals.map { $0.hasSuffix("64 terms") } == [true, false])
    }

    @Test func ordinaryPodsDoNotWaitForCostlyOnes() {
        var bench = Bench()
        bench.put(.node, node("n", pods: "1"))
        bench.put(.pod, pod("costly", spec: repelling(0..<9)))
        bench.put(.pod, pod("ordinary", created: 5))
        bench.run()
        #expect(bench.node(of: "ordinary") == "n")
    }

    @Test func termsOfPlacedPodsAreLimitedToo() {
        var bench = Bench()
        bench.put(.node, node("n", labels: ["host": "n"]))
        func place(_ name: String, _ numbers: Range<Int>) {
            var json = pod(name, spec: repelling(numbers, everywhere: true))
            json.set("n", at: "spec", "nodeName")
            json.set("team", at: "metadata", "namespace")
            bench.put(.pod, json)
        }
        func admits(_ name: String) -> Bool {
            bench.put(.pod, pod(name))
            bench.run()
            return bench.node(of: name) == "n"
        }
        place("large", 0..<65)
        #expect(admits("first"))
        for number in 0..<20 { place("p\(number)", (50 * number)..<(50 * number + 50)) }
        #expect(!admits("second"))
        place("last", 1000..<1001)
        #expect(admits("third"))
        #expect(bench.events.count { $0.hasPrefix("AffinityIgnored") } == 2)
        bench.apply([.delete(key: ResourceKind.pod.key(namespace: "team", name: "last"))])
        #expect(!admits("fourth"))
    }
}
