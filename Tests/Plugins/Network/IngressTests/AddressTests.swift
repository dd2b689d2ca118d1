import Basics
import Documents
import IngressRoutes
import Kinds
import Objects
import Reconciling
import Store
import Testing

/// Statuses name only the addresses of ready hosts.
struct AddressTests {
    private func node(_ number: Int, ready: JSON) -> Object {
        let status: JSON = [
            "addresses": [["type": "InternalIP", "address": .string("192.0.2.\(number)")]],
            "conditions": [["type": "Ready", "status": ready]],
        ]
        return object(.node, "s\(number)", ["status": status])
    }

    @Test func `The address of a Node that is lost is withdrawn from Martlet's Ingresses`() {
        let listed: JSON = .array((1...3).map { ["ip": .string("192.0.2.\($0)")] })
        var ingresses = [ingress("own", [:]), ingress("theirs", ["ingressClassName": "other"])]
        for index in ingresses.indices {
            ingresses[index].status = ["loadBalancer": ["ingress": listed]]
        }
        for lost in [[node(2, ready: "Unknown")], [node(2, ready: "False")], []] {
            var controller = AddressController()
            var view = ClusterView(kinds: [.node, .ingress, .ingressClass])
            func statuses(with others: [Object]) -> [JSON?] {
                let now = WallTime(seconds: 0)
                var dirty = DirtyKeys()
                let objects = ingresses + [node(1, ready: "True")] + others
                for change in view.reset(to: objects, revision: 1) {
                    controller.observe(change, in: view, now: now, dirty: &dirty)
                }
                var context = ReconcileContext(view: view, now: now, random: SeededRandom(seed: 1))
                return dirty.keys.flatMap { controller.reconcile($0, &context).mutations }.map {
                    guard case .put(let key, let value, _) = $0 else { return nil }
                    let stored = KeyValue(
                        key: key, value: value, createRevision: 1, modRevision: 1, version: 1)
                    return try? Object.decode(stored).status["loadBalancer"]
                }
            }
            #expect(statuses(with: [node(2, ready: "True")]).isEmpty)
            let kept: JSON = ["ingress": [["ip": "192.0.2.1"], ["ip": "192.0.2.3"]]]
            #expect(statuses(with: lost) == [kept])
        }
    }

    @Test func `A host that is not ready leaves its address out of a Gateway's status`() {
        var host = ListenerHost()
        host.statusAddresses = ["192.0.2.1"]
        var made = gateway("g")
        made.status = ["addresses": [["type": "IPAddress", "value": "192.0.2.2"]]]
        var plan = GatewayPlan([made], host: host)
        let samples: [(Bool, [JSON?])] = [
            (false, ["192.0.2.2"]), (true, ["192.0.2.2", "192.0.2.1"]),
        ]
        for (isReady, expected) in samples {
            plan.setHostReady(isReady)
            let listed = plan.status(ObjectReference(made))?["addresses"]?.elements
            #expect(listed?.map { $0["value"] } == expected)
        }
    }
}
