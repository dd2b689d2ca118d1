import Admission
import Basics
import Controllers
import Documents
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import PluginCore
import PluginParameters
import Reconciling
import Scheduler
import Store
import Testing

/// The reconcilers and the scheduler over a small cluster. A copy continues independently.
struct World {
    /// The kinds that admission looks up, and that therefore go to the store.
    private static let policies: [ResourceKind] = [
        .namespace, .serviceAccount, .limitRange, .resourceQuota, .priorityClass, .runtimeClass,
    ]

    private let pipeline: WritePipeline
    private var reconcilers: [any Reconciler] =
        ControllerService.reconcilers() + [LoadBalancerController(), Scheduler()]
    private var queue = PluginCore.WorkQueue<WorkKey>()
    private(set) var view = ClusterView(kinds: Kinds.all)
    var now = WallTime(seconds: 1_800_000_000)
    var random: SeededRandom

    init(store: any Store, seed: UInt64) {
        if let range = IPNetwork("10.244.0.0/16") {
            reconcilers.append(PodRangeController(PodRanges(range)))
        }
        let container: JSON = ["name": "main", "usage": ["cpu": "8E", "memory": "7Ei"]]
        let sample: JSON = ["metadata": ["name": "bystander"], "containers": [container]]
        reconcilers.append(Autoscaler { _, _ in .success(["items": [sample]]) })
        pipeline = WritePipeline(cache: ObjectCache(store: store), plugins: .standard)
        random = SeededRandom(seed: seed)
    }

    /// Nil if the pipeline rejects the write, which must be with a client error.
    func admit(_ write: ObjectWrite) async -> AdmittedWrite? {
        let session = AdmissionSession(cache: pipeline.cache, freshness: .local)
        let options = WriteOptions(user: .system("test"), fieldManager: "test")
        do {
            return try await pipeline.admit(write, options, session, now: now)
        } catch {
            #expect((400..<500).contains(error.code), "\(error)")
            return nil
        }
    }

    @discardableResult
    mutating func write(_ write: ObjectWrite) async throws -> Bool {
        guard let admitted = await admit(write) else { return false }
        guard let mutation = admitted.mutation else { return true }
        if Self.policies.contains(admitted.object.kind) {
            _ = try await pipeline.cache.store.commit(CommitRequest(mutations: [mutation]))
        }
        let revision = view.revision + 1
        var event = Event(
            kind: .delete,
            keyValue: KeyValue(
                key: mutation.key, value: [], createRevision: 1, modRevision: revision, version: 1))
        if case .put(_, let value, _) = mutation {
            (event.kind, event.keyValue.value) = (.put, value)
        }
        for change in view.apply(WatchBatch(events: [event], revision: revision)) {
            let table = change.kind.rules.table
            #expect(table.cells(change.latest.json, now: now).count == table.columns.count)
            for index in reconcilers.indices {
                var dirty = DirtyKeys()
                reconcilers[index].observe(change, in: view, now: now, dirty: &dirty)
                for key in dirty.keys { queue.add(WorkKey(reconciler: index, reference: key)) }
            }
        }
        return true
    }

    mutating func edit(_ object: Object, _ body: (inout JSON) -> Void) async throws {
        guard let old = view[ObjectReference(object)] else { return }
        var json = old.json
        body(&json)
        if json != old.json { try await write(.replace(old, with: json)) }
    }

    mutating func delete(_ object: Object) async throws {
        guard let old = view[ObjectReference(object)] else { return }
        var plan = Plan()
        plan.delete(old, now: now)
        for one in plan.writes { try await write(one) }
    }

    /// Reconciles for a while. A large plan is applied only in part, and ends the run.
    mutating func run(afterSeconds seconds: Int64 = 0) async throws {
        now = now.adding(seconds: seconds)
        let clock = MonotonicTime(nanoseconds: UInt64(now.microseconds) * 1000)
        view.uptime = clock
        queue.advance(to: clock)
        for _ in 0..<100 {
            guard let key = queue.take() else { return }
            var context = ReconcileContext(view: view, now: now, random: random)
            let plan = reconcilers[key.reconciler].reconcile(key.reference, &context)
            random = context.random
            #expect(plan.writes.count <= 2000, "\(key.reference)")
            if let delay = plan.requeueAfterMilliseconds {
                queue.add(key, at: clock.advanced(milliseconds: delay))
            }
            for one in plan.writes.suffix(6) { try await write(one) }
            if plan.writes.count > 6 { return }
        }
    }
}
