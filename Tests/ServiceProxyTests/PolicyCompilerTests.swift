import Basics
import Documents
import Kinds
import Objects
import Reconciling
import ServiceProxy
import Testing

struct PolicyCompilerTests {
    private struct World {
        var view: ClusterView = ClusterView(kinds: PolicyCompiler.kinds)
        var compiler: PolicyCompiler = PolicyCompiler(nodes: ["node-1"])
        var objects: [Bytes: Object] = [:]

        /// Returns whether the policies were compiled again.
        mutating func put(_ object: Object, exists: Bool = true) -> Bool {
            var object: Object = object
            object.revision = view.revision + 1
            objects[object.key] = exists ? object : nil
            let changes: [Change] = view.reset(to: Array(objects.values), revision: object.revision)
            return compiler.update(view, changes)
        }
    }

    private func object(
        _ kind: ResourceKind, _ namespace: String, _ name: String, app: String = "", _ spec: JSON
    ) -> Object {
        let metadata: JSON = [
            "namespace": .string(namespace), "name": .string(name), "labels": ["app": .string(app)],
        ]
        return Object(kind: kind, json: ["metadata": metadata, "spec": spec], revision: 1)
    }

    private func pod(
        _ namespace: String, _ name: String, app: String, node: Int, last: Int,
        phase: String = "Running", port: Int64 = 80
    ) -> Object {
        let ports: JSON = [["name": "web", "protocol": "TCP", "containerPort": .integer(port)]]
        let spec: JSON = ["nodeName": .string("node-\(node)"), "containers": [["ports": ports]]]
        var pod: Object = object(.pod, namespace, name, app: app, spec)
        let address: String = last == 0 ? "" : "10.244.\(node).\(last)"
        pod.status = ["phase": .string(phase), "podIP": .string(address)]
        return pod
    }

    private func policy(_ namespace: String, peer: JSON, type: JSON = "Ingress") -> Object {
        let rule: JSON = ["from": [peer], "to": [peer], "ports": [["port": "web"]]]
        let spec: JSON = [
            "podSelector": selector, "policyTypes": [type], "ingress": [rule], "egress": [rule],
        ]
        return object(.networkPolicy, namespace, "p", spec)
    }

    private let selector: JSON = ["matchLabels": ["app": "a"]]

    @Test func `Only changes that can alter the rules compile them`() {
        var world = World()
        let steps: [(Object, Bool)] = [
            (pod("a", "local", app: "a", node: 1, last: 2), true),
            (policy("a", peer: ["podSelector": selector]), true),
            (policy("b", peer: ["podSelector": selector]), false),
            (object(.namespace, "", "b", [:]), false),
            (pod("a", "other", app: "b", node: 2, last: 3), false),
            (pod("b", "other", app: "a", node: 2, last: 4), false),
            (pod("a", "peer", app: "a", node: 2, last: 5, phase: "Pending"), true),
            (pod("a", "peer", app: "a", node: 2, last: 5), false),
            (pod("a", "peer", app: "a", node: 2, last: 5, phase: "Failed"), true),
        ]
        let compiled: [Bool] = steps.map { world.put($0.0) }
        #expect(compiled == steps.map { $0.1 })
    }

    @Test func `Following changes gives the rules of a fresh compilation`() throws {
        let script = PolicyScript(table: "t", host: try Samples().host)
        var seed: UInt64 = 1
        func pick(_ count: Int) -> Int {
            seed = seed &* 6_364_136_223_846_793_005 &+ 1
            return Int(seed >> 33) % count
        }
        func name() -> String { pick(3) == 0 ? "b" : "a" }
        let peers: [JSON] = [
            ["podSelector": selector], ["namespaceSelector": selector],
            ["namespaceSelector": [:], "podSelector": selector],
        ]
        var world = World()
        var seen: Set<[String]> = []
        for _ in 0..<600 {
            let next: Object =
                switch pick(8) {
                case 0: object(.namespace, "", name(), app: name(), [:])
                case 1:
                    policy(name(), peer: peers[pick(3)], type: pick(2) == 0 ? "Egress" : "Ingress")
                default:
                    pod(
                        name(), "p\(pick(4))", app: name(), node: 1 + pick(2), last: pick(6),
                        phase: pick(6) == 0 ? "Failed" : "Running", port: Int64(80 + pick(2)))
                }
            _ = world.put(next, exists: pick(6) > 0)
            var fresh = PolicyCompiler(nodes: ["node-1"])
            _ = fresh.update(world.view, [])
            let expected: [String] = script.replacement(fresh)
            try #require(script.replacement(world.compiler) == expected)
            seen.insert(expected)
        }
        #expect(seen.count > 50)
    }
}
