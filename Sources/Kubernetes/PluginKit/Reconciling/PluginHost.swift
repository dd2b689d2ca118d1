import Basics
import CustomResources
import DynamicAdmission
import Kinds
public import Logging
package import ObjectCache
public import Objects
import Pipeline
import PluginCore
public import Store

/// The shell round the reconcilers of one plugin: leads, keeps the view, commits their plans.
///
/// One task does everything in turn. While another process leads, the host holds no view and
/// waits on the leadership key alone. Idle, it wakes for watch events, due timers and the
/// keep-alive of its lease only.
public final class PluginHost {
    public struct Configuration: Sendable {
        /// Names the leadership key and the log lines.
        public var plugin: String
        /// Owns the fields that the plugin writes.
        public var fieldManager: String
        /// Kinds of the view. With CustomResourceDefinitions among them, it also holds their kinds.
        public var kinds: [ResourceKind]
        /// Kinds of which the view holds the names only.
        public var namesOnly: [ResourceKind] = []
        /// What the reconcilers read only the metadata of. It must leave out one of `kinds`.
        package var abridgement: Abridgement?
        /// False saves memory for a plugin that looks nothing up by UID or owner.
        package var indexesOwners: Bool = true
        public var environment = PluginEnvironment()
        public var leaseSeconds: Int64 = 3
        public var eventTTLSeconds: Int64 = 3600
        /// Whether changes to a key wait for a while after a slow reconcile of it.
        public var pacesCostlyKeys: Bool = false
        /// Plans in one commit.
        public var batchPlansMax = 256
        /// Bytes of values in one commit, about.
        public var batchBytesMax = 1 << 20
        public var log: Logger = .silent

        public init(plugin: String, kinds: [ResourceKind]) {
            self.plugin = plugin
            fieldManager = plugin
            self.kinds = kinds
        }

        var emptyView: ClusterView {
            ClusterView(kinds: kinds, namesOnly: namesOnly, indexesOwners: indexesOwners)
        }
    }

    struct LeadershipLost: Error {}

    package let store: any Store
    let configuration: Configuration
    let cache: ObjectCache
    let pipeline: WritePipeline
    let crashGuard: CrashGuard
    let executor: GuardedExecutor
    let leadership: Leadership
    private let makeReconcilers: @Sendable () -> [any Reconciler]
    var reconcilers: [any Reconciler] = []
    /// The positions and names of the reconcilers that observe each kind.
    var observers: [ResourceKind: [(index: Int, component: String)]] = [:]
    var view: ClusterView
    var queue = WorkQueue<WorkKey>()
    var pacer: ReconcilePacer = ReconcilePacer()
    var recorder = EventRecorder()
    var random: SeededRandom
    /// The lease that new events hang on, and until when it is used.
    var eventLease: (id: Int64, until: MonotonicTime)?
    /// Plans to commit one by one, after a commit of several was refused as a whole.
    var soloPlans = 0
    var parked: ParkedPlans = ParkedPlans()
    /// The events of the current batch that need a webhook.
    var lateEvents: [WorkKey: [Object]] = [:]
    let eventTasks: Locked<Int> = Locked(0)
    private let customKinds: CustomKindCatalog
    /// A definition changed since the view's kinds were set.
    var hasStaleKinds: Bool = false
    /// Of the registry, when the view's kinds were set.
    private var kindsGeneration: Int?
    /// Kinds of deleted definitions that the view still holds.
    private var retiredKinds: Set<ResourceKind> = []
    var jobs: BackgroundJobs?

    public init(
        store: any Store, configuration: Configuration, seed: UInt64,
        reconcilers: @escaping @Sendable () -> [any Reconciler]
    ) {
        self.store = store
        self.configuration = configuration
        pipeline =
            configuration.environment.pipeline
            ?? .standard(
                cache: ObjectCache(
                    store: store, namesOnly: configuration.namesOnly, log: configuration.log),
                backends: configuration.environment.backends, log: configuration.log)
        cache = pipeline.cache
        customKinds = CustomKindCatalog(
            cache: cache, backends: configuration.environment.backends, log: configuration.log)
        crashGuard = CrashGuard(
            directory: configuration.environment.crashDirectory, name: configuration.plugin,
            log: configuration.log)
        executor = GuardedExecutor(crashGuard, plugin: configuration.plugin)
        makeReconcilers = reconcilers
        random = SeededRandom(seed: seed)
        view = configuration.emptyView
        leadership = Leadership(
            store: store, plugin: configuration.plugin,
            identity: configuration.plugin + "-" + Names.uid(using: &random),
            ttlSeconds: configuration.leaseSeconds)
    }

    /// Runs until the task is cancelled; store failures are survived with growing pauses.
    public func run() async {
        await withTaskExecutorPreference(executor) { await campaign() }
    }

    private func campaign() async {
        var failures = 0
        while !Task.isCancelled {
            do {
                try await crashGuard.share(through: store)
                let term = try await leadership.acquire()
                configuration.log.info(
                    "\(configuration.plugin): leads")
                configuration.environment.onLeadership(true)
                defer { configuration.environment.onLeadership(false) }
                let started = MonotonicTime.now()
                defer { if started.advanced(milliseconds: 30_000) < .now() { failures = 0 } }
                try await lead(term)
            } catch is CancellationError {
                break
            } catch is LeadershipLost {
                log("another process leads")
            } catch {
                // The end of a watch says "canceled" too.
                guard !Task.isCancelled else { break }
                log("restarting: \(error)")
            }
            failures = min(failures + 1, 8)
            try? await Task.sleep(for: .milliseconds(10 << failures))
        }
    }

    private func lead(_ term: Leadership.Term) async throws {
        do {
            try await work(term)
        } catch {
            // Whatever broke first: who stops lets another lead at once.
            guard Task.isCancelled else { throw error }
            await leadership.release(term)
            throw CancellationError()
        }
    }

    private func work(_ term: Leadership.Term) async throws {
        let renewal = LeaseRenewal(
            store: store, lease: term.lease, ttlSeconds: configuration.leaseSeconds)
        try await crashGuard.share(through: store)
        let updates = CacheSubscription(
            cache, kinds: configuration.kinds, abridgement: configuration.abridgement,
            wakeup: renewal.wakeup)
        prepare(wakeup: renewal.wakeup)
        defer { forget() }
        // A shared cache may not show the last commits of the previous leader or attempt yet.
        try await synchronize(renewal)
        try await advance(to: 1, updates, renewal)
        addStartKeys()
        while true {
            try catchUp(updates, renewal)
            while needsKinds() {
                if try await updateKinds(updates) { continue }
                await updates.wakeup.wait()
                try catchUp(updates, renewal)
            }
            collectWork()
            if queue.isEmpty {
                await updates.wakeup.wait(until: queue.nextTime())
            } else {
                let revision = try await commitReady(term)
                try await advance(to: revision, updates, renewal)
            }
        }
    }

    /// Makes the reconcilers of a new term.
    func prepare(wakeup: Wakeup) {
        reconcilers = makeReconcilers() + [SkipReporter(crashGuard: crashGuard)]
        parked = ParkedPlans(wakeup: wakeup)
        jobs = BackgroundJobs(wakeup: wakeup)
        for reconciler in reconcilers { view.register(reconciler.indexes) }
    }

    func addStartKeys() {
        for index in reconcilers.indices {
            for key in reconcilers[index].startKeys {
                queue.add(WorkKey(reconciler: index, reference: key))
            }
        }
    }

    /// Queues the keys whose jobs, timers or webhooks are done.
    func collectWork() {
        for key in jobs?.takeFinished() ?? [] { queue.add(key) }
        queue.advance(to: cache.monotonicTime)
        for key in parked.collect() { queue.add(key) }
    }

    // MARK: View

    /// Listing a large cluster can take longer than the cache lets a reader wait.
    private func synchronize(_ renewal: LeaseRenewal) async throws {
        // All kinds are at one revision, and reading an abridged one would load it whole.
        let kinds = configuration.kinds.filter { configuration.abridgement?.covers($0) != true }
        while !renewal.isLost {
            do throws(StoreError) {
                return try await cache.synchronize(kinds, .current)
            } catch {
                guard error == .timeout, !Task.isCancelled else { throw error }
                log("still listing the cluster's objects")
            }
        }
        throw LeadershipLost()
    }

    private func catchUp(_ updates: CacheSubscription, _ renewal: LeaseRenewal) throws {
        try Task.checkCancellation()
        if renewal.isLost { throw LeadershipLost() }
        follow(updates, uptime: renewal.uptime)
    }

    func follow(_ updates: CacheSubscription, uptime: MonotonicTime) {
        view.uptime = uptime
        view.clockSteps.note(wall: cache.wallTime, monotonic: cache.monotonicTime)
        for update in updates.take() { observe(view.follow(update)) }
    }

    func needsKinds() -> Bool {
        if !retiredKinds.isEmpty, queue.isEmpty { hasStaleKinds = true }
        return hasStaleKinds
    }

    /// Nothing is reconciled until the view holds every established kind: otherwise a namespace
    /// could seem empty. A deleted kind stays until its objects' dependents have been reconciled.
    /// Returns false if the cache has yet to load a kind.
    func updateKinds(_ updates: CacheSubscription) async throws -> Bool {
        try await customKinds.synchronize(.cached)
        let generation: Int = Kinds.registry.generation
        if generation == kindsGeneration, retiredKinds.isEmpty {
            hasStaleKinds = false
            return true
        }
        let current: [ResourceKind] = configuration.kinds + Kinds.all.filter { $0.custom != nil }
        var retired: Set<ResourceKind> = Set(view.kinds).subtracting(current)
        if queue.isEmpty { retired.subtract(retiredKinds) }
        guard let pending: [CacheUpdate] = updates.setKinds(current + retired) else {
            return false
        }
        (hasStaleKinds, retiredKinds, kindsGeneration) = (false, retired, generation)
        observers = [:]
        view.setKinds(current + retired)
        observe(pending.flatMap { view.follow($0) })
        return true
    }

    /// Waits until the view shows everything up to `revision`.
    private func advance(
        to revision: Int64, _ updates: CacheSubscription, _ renewal: LeaseRenewal
    ) async throws {
        updates.followProgress()
        defer { updates.ignoreProgress() }
        var pause: UInt64 = 20
        var until = MonotonicTime.now().advanced(milliseconds: pause)
        try catchUp(updates, renewal)
        while view.revision < revision {
            await updates.wakeup.wait(until: until)
            try catchUp(updates, renewal)
            guard MonotonicTime.now() >= until else { continue }
            // The revision may be of a key outside of the watch.
            updates.requestProgress()
            pause = min(pause * 2, 1000)
            until = MonotonicTime.now().advanced(milliseconds: pause)
        }
    }

    /// What the reconcilers remember belongs to the view, so both go together.
    func forget() {
        view = configuration.emptyView
        kindsGeneration = nil
        queue.removeAll()
        parked.cancel()
        parked = ParkedPlans()
        reconcilers = []
        observers = [:]
        jobs = nil
        soloPlans = 0
    }

    func log(_ text: String) {
        configuration.log.warning("\(configuration.plugin): \(text)")
    }
}
