import Basics
import IngressRoutes
import Logging
import ObjectCache
import Objects
import Reconciling
import Store

/// Commits the plans of a reconciler that every host runs, because only a host knows what it
/// serves. See docs/internals/decisions/0019-statuses-on-each-host.md.
final class StatusWriter: Sendable {
    private let store: any Store
    private let log: Logger
    private let queue: Locked<StatusQueue> = Locked(StatusQueue())
    private let lastFailure: Locked<String> = Locked("")
    private let wakeup: Wakeup = Wakeup()

    init(store: any Store, log: Logger) {
        self.store = store
        self.log = log
    }

    func mark(_ keys: [ObjectReference]) {
        guard !keys.isEmpty else { return }
        queue.withLock { queue in
            for key in keys { queue.add(key) }
        }
        wakeup.signal()
    }

    /// Reconciles the marked keys until the task is cancelled. A plan that fails is made again in
    /// the next second. One that conflicts is not: the newer version marks its key.
    ///
    /// The context's view is empty, because holding a view would copy its tables at each change.
    func run(_ reconcile: (ObjectReference, ReconcileContext) async -> Plan) async {
        let view = ClusterView(kinds: [])
        var random = SeededRandom(seed: UInt64.random(in: .min ... .max))
        while !Task.isCancelled {
            guard let key = queue.withLock({ $0.take(now: .now()) }) else {
                await wakeup.wait(until: queue.withLock { $0.nextTime })
                continue
            }
            let context = ReconcileContext(
                view: view, now: .now(), random: SeededRandom(seed: random.next()))
            let plan: Plan = await reconcile(key, context)
            guard !plan.isEmpty else { continue }
            let isDone: Bool = await commit(plan, for: key)
            queue.withLock { isDone ? $0.wrote(key) : $0.failed(key) }
        }
    }

    /// Returns whether the store answered. The node gate does the admission.
    func commit(_ plan: Plan, for key: ObjectReference, isQuiet: Bool = false) async -> Bool {
        do {
            _ = try await store.commit(
                CommitRequest(guards: plan.guards, mutations: plan.mutations))
            return true
        } catch {
            let message: String = error.message
            guard !isQuiet, !Task.isCancelled, lastFailure.withLock({ $0 }) != message else {
                return false
            }
            lastFailure.withLock { $0 = message }
            log.warning("cannot write \(key.kind.kind) \(key.name): \(message)")
            return false
        }
    }
}
