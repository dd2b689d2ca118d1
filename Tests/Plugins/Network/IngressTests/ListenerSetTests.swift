import Basics
import Documents
import GatewayKinds
import IngressRoutes
import Kinds
import Objects
import Reconciling
import Streams
import Testing

struct ListenerSetTests {
    private func parent(_ from: JSON, _ hostnames: [String] = ["own.t"]) -> Object {
        var made = gateway("g", hostnames)
        let selector: JSON = ["matchLabels": ["team": "x"]]
        made.spec["allowedListeners"] = ["namespaces": ["from": from, "selector": selector]]
        return made
    }

    private func set(_ name: String, _ hostnames: [String], in namespace: String = "n") -> Object {
        let spec: JSON = [
            "parentRef": ["name": "g", "namespace": "n"],
            "listeners": gateway("", hostnames).spec["listeners"] ?? [],
        ]
        var made = object(GatewayAPI.listenerSet, name, ["spec": spec])
        made.metadata["namespace"] = .string(namespace)
        return made
    }

    private func route(_ name: String, onSet set: String, in namespace: String = "n") -> Object {
        var made = IngressTests.route(name, on: set, in: namespace)
        made.spec.updateEach("parentRefs") { $0["kind"] = "ListenerSet" }
        return made
    }

    @Test(
        arguments: [
            ("None", "n", false), ("Same", "n", true), ("Same", "m", false), ("All", "m", true),
            ("Selector", "m", true), ("Selector", "n", false),
        ] as [(JSON, String, Bool)])
    func `A Gateway takes the sets of the namespaces that it names`(
        from: JSON, namespace: String, isTaken: Bool
    ) throws {
        var labelled = object(.namespace, "m", [:])
        labelled.setLabel("team", "x")
        let added = set("s", ["a.t"], in: namespace)
        let objects = [labelled, parent(from), added, route("r", onSet: "s", in: namespace)]
        let reasons = GatewayPlan(objects).ownReasons(added)
        #expect(reasons == (isTaken ? ["Accepted", "Programmed"] : ["NotAllowed", "NotAllowed"]))
        #expect(try Routes(objects).answer("a.t") == (isTaken ? "r" : "none"))
    }

    @Test func `The Gateway's listeners come first, and then those of the oldest set`() {
        let sets = [set("z", ["own.t", "a.t"]), set("y", ["a.t"])]
        let gateway = parent("Same")
        let plan = GatewayPlan(sets + [gateway])
        #expect(plan.reasons(gateway).first == "Accepted")
        #expect(plan.reasons(sets[0]).prefix(2) == ["HostnameConflict", "HostnameConflict"])
        #expect(plan.ownReasons(sets[0]) == ["ListenersNotValid", "Programmed"])
        #expect(plan.ownReasons(sets[1]) == ["ListenersNotValid", "ListenersNotValid"])
        #expect(plan.status(ObjectReference(gateway))?["attachedListenerSets"] == 1)
    }

    @Test func `A route serves only the parent that it names`() throws {
        let routes = Routes([
            parent("Same"), set("s", ["a.t"]), route("added", onSet: "s"),
            IngressTests.route("direct", on: "g"),
        ])
        #expect(try ["own.t", "a.t"].map { try routes.answer($0) } == ["direct", "added"])
    }

    @Test func `A newer Gateway takes no hostname from a set`() throws {
        let empty = gateway("empty", ["a.t"], in: "m")
        let objects = [parent("Same"), set("s", ["a.t"]), route("r", onSet: "s"), empty]
        #expect(GatewayPlan(objects).reasons(empty).first == "HostnameConflict")
        #expect(try Routes(objects).answer("a.t") == "r")
    }

    @Test func `A set takes no hostname from another Gateway of its parent's namespace`() {
        let added = set("s", ["pay.corp.t"], in: "m")
        let plan = GatewayPlan([gateway("private", ["*.corp.t"]), parent("All"), added])
        #expect(plan.reasons(added).first == "HostnameConflict")
    }

    @Test func `A listener that loses to its Gateway takes no other of its set along`() {
        var mixed = set("s", ["a.t", ""])
        mixed.spec.updateEach("listeners") { if $0["hostname"] == "" { $0["protocol"] = "TCP" } }
        let listeners = GatewayPlan([parent("Same"), mixed]).status(ObjectReference(mixed))?[
            "listeners"]
        #expect(
            listeners?.elements.map { $0["conditions"]?.elements.first?["reason"] } == [
                "Accepted", "ProtocolConflict",
            ])
    }

    @Test func `A working set keeps its hostname against another Gateway, but not its own`() throws
    {
        let objects = [gateway("old", ["x.t"], in: "m"), parent("Same"), set("s", ["a.t"])]
        var stored = reported(objects) + [route("r", onSet: "s")]
        let listeners = gateway("", ["a.t"]).spec["listeners"]
        stored[0] = stored[0].edited { $0["listeners"] = listeners }
        #expect(try Routes(stored).answer("a.t") == "r")
        stored[1] = stored[1].edited { $0["listeners"] = listeners }
        #expect(GatewayPlan(stored).reasons(stored[2]).first == "HostnameConflict")
    }

    @Test func `An edit of an older set takes nothing from a working Gateway`() throws {
        var stored = reported([parent("All"), set("s", ["a.t"], in: "m"), gateway("new", ["b.t"])])
        stored[1] = stored[1].edited { $0.updateEach("listeners") { $0["hostname"] = "b.t" } }
        #expect(try Routes(stored + [IngressTests.route("r", on: "new")]).answer("b.t") == "r")
    }

    @Test func `A namespace has a limited number of listeners`() {
        let sets = (0...IngressLimits.listeners / 50).map { number in
            set("s\(number)", (0..<50).map { "\($0).s\(number).t" }, in: "m")
        }
        let plan = GatewayPlan([parent("All")] + sets)
        #expect(sets.suffix(2).map { plan.reasons($0).first } == ["Accepted", "PortUnavailable"])
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `A plan that follows sets equals a new one`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        func pick<Value>(_ values: Value...) -> Value { values[random.below(values.count)] }
        let own = object(GatewayAPI.gatewayClass, "martlet", GatewayAPI.ownClass)
        var objects = [ObjectReference(own): own]
        var written: [ObjectReference: JSON] = [:]
        var plan = GatewayPlan([])
        for step in 0..<150 {
            var namespace = object(.namespace, "m", [:])
            namespace.setLabel("team", pick("x", "y"))
            let new = pick(
                namespace, parent(pick("All", "Same", "Selector", "None"), [pick("", "a.t")]),
                set(pick("a", "b"), [pick("a.t", "b.t", "*.t")], in: pick("n", "m")),
                route(pick("a", "b"), onSet: pick("a", "b"), in: pick("n", "m")))
            let reference = ObjectReference(new)
            let old = objects[reference]
            objects[reference] = old != nil && pick(true, false, false, false) ? nil : new
            plan.take([change(old, objects[reference])])
            for stale in plan.takeStaleStatuses() { written[stale] = plan.status(stale) }
            var fresh = GatewayPlan(host: ListenerHost(), rule: .unrestricted)
            fresh.take(objects.values.map { change(nil, $0) })
            for key in objects.keys {
                try #require(written[key] == fresh.status(key), "step \(step)")
            }
        }
    }
}
