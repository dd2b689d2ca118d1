import Basics
import Controllers
import Documents
import Kinds
import Objects
import Reconciling
import Testing

struct LoopMemoryTests {
    /// Plans the same write whenever it is asked.
    private struct Repeater: Reconciler {
        let component = "repeater"

        func observe(
            _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
        ) {}

        func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
            var plan = Plan()
            if let object = context.view[key] { plan.delete(object, now: context.now) }
            return plan
        }
    }

    /// A brake with a single key has no other key whose arrival could sweep it away.
    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func sweepingIdleKeysChangesNoDecision(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var cluster = TestCluster([])
        let keys = (0..<5).map {
            ObjectReference(cluster.create(.configMap, ["metadata": ["name": .string("c\($0)")]]))
        }
        var shared = LoopBrake(Repeater())
        var single = keys.map { _ in LoopBrake(Repeater()) }
        var outcomes: Set<Bool> = []
        for _ in 0..<60 {
            let pause = UInt64([0, 1, 20, 40, 59, 60][random.below(6)]) * 1_000
            cluster.view.uptime = cluster.view.uptime.advanced(milliseconds: pause)
            let index = random.below(keys.count)
            for _ in 0..<[1, 30, 80][random.below(3)] {
                var context = ReconcileContext(view: cluster.view, now: cluster.now, random: random)
                let fast = shared.reconcile(keys[index], &context)
                let plain = single[index].reconcile(keys[index], &context)
                #expect(fast.writes.count == plain.writes.count)
                #expect(fast.requeueAfterMilliseconds == plain.requeueAfterMilliseconds)
                outcomes.insert(plain.writes.isEmpty)
            }
        }
        #expect(outcomes == [true, false])
    }
}
