import Basics
import Documents
import IngressRoutes
import Kinds
import Objects
import Reconciling
import Testing

struct StatusTests {
    private let start = MonotonicTime(nanoseconds: 1)

    private func key(_ namespace: String, _ name: String) -> ObjectReference {
        ObjectReference(.ingress, namespace: namespace, name: name)
    }

    @Test func `A namespace with many statuses delays no other`() {
        var queue = StatusQueue()
        for number in 0..<100 { queue.add(key("many", "\(number)")) }
        queue.add(key("one", "a"))
        #expect((0..<3).map { _ in queue.take(now: start)?.namespace } == ["many", "one", "many"])
    }

    @Test func `A status that fails or keeps changing waits for the next second`() {
        var queue = StatusQueue()
        let (busy, broken) = (key("n", "busy"), key("n", "broken"))
        var taken = 0
        for _ in 0..<10 {
            queue.add(busy)
            guard queue.take(now: start) == busy else { continue }
            queue.wrote(busy)
            taken += 1
        }
        queue.failed(broken)
        let next = start.advanced(milliseconds: 1_000)
        #expect(taken == 4 && queue.take(now: start) == nil && queue.nextTime == next)
        #expect((0..<3).map { _ in queue.take(now: next) } == [broken, busy, nil])
        #expect(queue.nextTime == nil)
    }

    @Test func `A host lists its address while it is ready and serves the Ingress`() {
        var reconciler = IngressStatusReconciler(hosts: ["192.0.2.1"], ports: [80])
        var cluster = Cluster()
        var stored = ingress("i", ["rules": [rule("a.t", "/", "web")]])
        stored.status = ["loadBalancer": ["ingress": [["ip": "192.0.2.2"]]]]
        var dirty = DirtyKeys()
        /// The listed addresses once nothing more is written.
        func settle() -> [String] {
            for _ in 0..<2 {
                stored.revision += 1
                for routes in cluster.move(to: [stored]) {
                    reconciler.follow(routes, dirty: &dirty)
                }
                var context = ReconcileContext.empty
                for key in dirty.keys {
                    stored = reconciler.reconcile(key, &context).written ?? stored
                }
                dirty = DirtyKeys()
            }
            let points = stored.status.path("loadBalancer", "ingress")?.elements ?? []
            return points.compactMap { $0["ip"]?.stringValue }
        }
        #expect(settle() == ["192.0.2.2", "192.0.2.1"])
        reconciler.setHostReady(false, dirty: &dirty)
        #expect(settle() == ["192.0.2.2"])
        reconciler.setHostReady(true, dirty: &dirty)
        #expect(settle() == ["192.0.2.2", "192.0.2.1"])
        stored.spec["ingressClassName"] = "other"
        #expect(settle() == ["192.0.2.2"])
        // The other controller may publish the same address.
        stored.status = ["loadBalancer": ["ingress": [["ip": "192.0.2.1"]]]]
        #expect(settle() == ["192.0.2.1"])
    }

    @Test(arguments: [false, true])
    func `The class is the default unless another is`(hasDefault: Bool) {
        var reconciler = IngressStatusReconciler(hosts: [], ports: [])
        var other = object(.ingressClass, "other", [:])
        other.setAnnotation("ingressclass.kubernetes.io/is-default-class", "\(hasDefault)")
        var (dirty, context) = (DirtyKeys(), ReconcileContext.empty)
        reconciler.observe(change(nil, other), in: context.view, now: context.now, dirty: &dirty)
        let made = reconciler.reconcile(dirty.keys[0], &context).written
        #expect(made?.name == "martlet")
        #expect(
            (made?.annotation("ingressclass.kubernetes.io/is-default-class") == nil) == hasDefault)
        reconciler.observe(change(nil, made), in: context.view, now: context.now, dirty: &dirty)
        #expect(reconciler.reconcile(dirty.keys[0], &context).isEmpty)
    }
}
