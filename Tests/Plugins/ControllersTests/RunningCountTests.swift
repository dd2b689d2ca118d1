import Basics
import Controllers
import Documents
import Kinds
import Objects
import PluginCore
import PluginParameters
import Reconciling
import Store
import Testing
import Views

/// What controllers keep between reconciles must not change their decisions.
struct RunningCountTests {
    private var cluster = TestCluster.workloads()

    private func plan(_ reconciler: any Reconciler, _ kind: ResourceKind) -> [CommitRequest
        .Mutation]
    {
        var copy = reconciler
        var context = ReconcileContext(view: cluster.view, now: cluster.now, random: cluster.random)
        return copy.reconcile(.init(kind, namespace: "default", name: "web"), &context).mutations
    }

    private mutating func disturbPod(_ random: inout SeededRandom, ends: Bool) {
        guard var pod = cluster.all(.pod).randomElement(using: &random) else { return }
        switch random.below(10) {
        case 0: return cluster.delete(.pod, pod.name)
        case 1: return cluster.delete(.pod, pod.name, grace: 0)
        case 2: pod.setLabel("app", pod.label("app") == "web" ? "other" : "web")
        case 3: pod.ownerReferences = []
        case 4 where ends: pod.json.set("Failed", at: "status", "phase")
        default:
            if pod.spec["nodeName"] == nil {
                pod.json.set(.string("node-\(random.below(5))"), at: "spec", "nodeName")
            }
            let ready: JSON = [
                "type": "Ready", "status": random.chance(1, in: 5) ? "False" : "True",
                "lastTransitionTime": .string(cluster.now.rfc3339),
            ]
            pod.json.set([ready], at: "status", "conditions")
        }
        cluster.put(pod)
    }

    private mutating func disturbNode(_ random: inout SeededRandom) {
        let name = "node-\(random.below(5))"
        if cluster.get(.node, name) == nil {
            cluster.create(.node, ["metadata": ["name": .string(name)]], in: "")
        } else if random.chance(1, in: 4) {
            cluster.delete(.node, name)
        } else {
            let effects: [JSON] = ["NoSchedule", "NoExecute", "PreferNoSchedule"]
            let taint: JSON = ["key": "repair", "effect": effects[random.below(3)]]
            cluster.update(.node, name) { $0.set([taint], at: "spec", "taints") }
        }
    }

    @Test(arguments: [ResourceKind.replicaSet, .daemonSet], UInt64(1)...3)
    mutating func plansEqualThoseMadeFromAllPods(kind: ResourceKind, seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let component = "\(kind.singular)-controller"
        let index = try #require(cluster.reconcilers.firstIndex { $0.component == component })
        var spec: JSON = ["minReadySeconds": .integer(Int64(seed) * 2 - 2)]
        if kind == .daemonSet, seed == 2 {
            spec["updateStrategy"] = ["rollingUpdate": ["maxSurge": 2, "maxUnavailable": 0]]
        }
        cluster.create(
            kind,
            kind == .daemonSet ? Samples.daemonSet(spec: spec) : Samples.replicaSet(spec: spec))
        // Timers fire a millisecond after the whole second at which a pod becomes available.
        cluster.now = WallTime(microseconds: cluster.now.microseconds + 500_000)
        var writes = 0
        for round in 0..<120 {
            let number = Int64(random.below(8))
            switch random.below(10) {
            case 0 where kind == .daemonSet:
                cluster.update(kind, "web") {
                    $0.set(Samples.template(image: "web:\(number)"), at: "spec", "template")
                }
            case 0: cluster.update(kind, "web") { $0.set(.integer(number), at: "spec", "replicas") }
            case 1: disturbNode(&random)
            case 2: cluster.wait(seconds: 1)
            // The back-off of failed daemon pods depends on the past by design.
            default: disturbPod(&random, ends: kind == .replicaSet)
            }
            if kind == .replicaSet, round % 2 == 0 {
                // So does that of lost replicas, which a new spec ends.
                cluster.update(kind, "web") {
                    let marks: JSON = ["round": .string("\(round)")]
                    $0.set(marks, at: "spec", "template", "metadata", "annotations")
                }
            }
            // This one has observed no pod, so it reads them all from the view.
            var plain = try #require(
                ControllerService.reconcilers().first { $0.component == component })
            var dirty = DirtyKeys()
            for node in cluster.all(.node) {
                plain.observe(
                    Change(old: nil, new: node), in: cluster.view, now: cluster.now, dirty: &dirty)
            }
            let expected = plan(plain, kind)
            try #require(plan(cluster.reconcilers[index], kind) == expected)
            writes += expected.count
            guard random.chance(1, in: 2) else { continue }
            cluster.settle()
            try #require(plan(plain, kind).isEmpty)
        }
        #expect(writes > 50)
    }

    @Test func podRangesStayDistinctAndNoneIsLeftUnused() throws {
        var random = SeededRandom(seed: 5)
        let ranges = PodRanges(try #require(IPNetwork("10.0.0.0/21")))
        var nodes = TestCluster([PodRangeController(ranges)])
        for _ in 0..<200 {
            let name = (random.chance(1, in: 2) ? "node-" : "host-") + String(random.below(8))
            if nodes.get(.node, name) == nil {
                nodes.create(.node, ["metadata": ["name": .string(name)]], in: "")
            } else {
                nodes.delete(.node, name)
            }
            guard random.chance(1, in: 2) else { continue }
            nodes.settle()
            let all = nodes.all(.node)
            let given = all.compactMap { IPNetwork(CoreV1.Node($0).spec.podCIDR) }
            #expect(Set(given).count == given.count)
            let taken = Set(given + all.compactMap { ranges.range(ofNode: $0.name) })
            #expect(given.count == all.count || taken.count == ranges.capacity)
        }
    }

    @Test func aCopyEqualsAPodMadeFromTheTemplate() throws {
        var template = Samples.template()
        template.set("web-", at: "metadata", "generateName")
        var fast = ReconcileContext(view: cluster.view, now: cluster.now, random: cluster.random)
        let first = try fast.make(.pod, template, namespace: "default")
        var plain = fast
        let copy = try fast.copy(first)
        let made = try plain.make(.pod, template, namespace: "default")
        #expect(copy == made && copy.name != first.name)
    }

    @Test func onlyTimeSpentReadingPausesAKey() {
        var pacer = ReconcilePacer()
        let key = WorkKey(reconciler: 0, reference: .init(.job, namespace: "a", name: "b"))
        let start = MonotonicTime(nanoseconds: 0)
        let end = start.advanced(milliseconds: 50)
        pacer.record(key, writes: 500, from: start, to: end)
        #expect(pacer.pauseEnd(of: key, now: end) == nil)
        pacer.record(key, writes: 0, from: start, to: end)
        #expect(pacer.pauseEnd(of: key, now: end) == end.advanced(milliseconds: 200))
        #expect(pacer.pauseEnd(of: key, now: end.advanced(milliseconds: 200)) == nil)
    }

    @Test func aJoiningNodeMarksOnlyItself() {
        var nodes = TestCluster([NodeLifecycleController()])
        let status: JSON = ["conditions": [["type": "Ready", "status": "True"]]]
        for number in 0..<5 {
            let metadata: JSON = ["name": .string("n\(number)")]
            nodes.create(.node, ["metadata": metadata, "status": status], in: "")
            #expect(nodes.queue.readyCount == 1)
            nodes.settle()
        }
    }
}
