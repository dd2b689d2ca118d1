import APIServer
package import Admission
package import Basics
package import Controllers
import CustomResources
package import Documents
import DynamicAdmission
import Identity
import Kinds
import Logging
import ObjectCache
package import Objects
package import Pipeline
package import Reconciling
package import Scheduler
import Store

/// A cluster in memory: the real keyspace, write pipeline, node gate, controllers, scheduler,
/// agent core and rule compilers, with simulated time, connections and containers.
///
/// The same seed and calls give the same commits. Use it from one task at a time.
package final class Sandbox {
    /// Rejects the writes that its owner chooses, as a failing webhook would.
    package final class Veto: ValidatingAdmission, @unchecked Sendable {
        package var rejects: ((AdmissionRequest) -> Bool)?
        private let use: ExclusiveUse = ExclusiveUse()

        package func handles(_ request: AdmissionRequest) -> Bool { rejects != nil }

        package func validate(_ request: AdmissionRequest, _ session: AdmissionSession)
            throws(APIError)
        {
            use.begin()
            defer { use.end() }
            if rejects?(request) == true { throw .internalError("the write was vetoed") }
        }
    }

    package let timeline: Timeline
    package let store: SandboxStore
    /// Of the servers and their plugins.
    package let clock: HostClock
    /// The API server's, for users' writes and the node gate.
    package let pipeline: WritePipeline
    package let link: StoreLink
    package let veto: Veto
    package private(set) var plugins: [PluginProcess] = []
    package private(set) var hosts: [SandboxHost] = []

    private let makePipeline: (ObjectCache) -> WritePipeline
    private let catalog: CustomKindCatalog

    /// An empty cluster in which nothing runs yet. `serviceRange` is as for `--service-cidr`.
    package init(
        seed: UInt64, start: WallTime = WallTime(seconds: 1_800_000_000),
        serviceRange: String? = nil, admission: AdmissionSettings = AdmissionSettings(),
        allowsBackups: Bool = false
    ) throws {
        guard let services = serviceRange.map(ServiceAllocator.init(cidr:)) ?? .standard else {
            throw APIError.badRequest("\(serviceRange ?? "") is no range for Services")
        }
        let veto = Veto()
        self.veto = veto
        makePipeline = { cache in
            var pipeline: WritePipeline = .standard(cache: cache, services: services, log: .silent)
            admission.apply(to: &pipeline.plugins)
            pipeline.plugins.validators.append(veto)
            return pipeline
        }
        timeline = Timeline(seed: seed, origin: start)
        clock = HostClock(timeline)
        store = try SandboxStore(timeline, allowsBackups: allowsBackups)
        link = StoreLink(store)
        let cache = ObjectCache(store: link, simulation: clock.inputs)
        cache.install([], at: store.revision)
        store.cache = cache
        pipeline = makePipeline(cache)
        catalog = CustomKindCatalog(cache: cache, backends: nil, log: .silent)
    }

    deinit {
        for plugin in plugins { plugin.crash() }
        for host in hosts { host.shutDown() }
        (store.onCommit, veto.rejects) = (nil, nil)
        timeline.clear()
    }

    // MARK: Components

    /// Starts a process of a plugin. A second one of the same name stands by.
    @discardableResult
    package func addPlugin(
        _ configuration: PluginHost.Configuration,
        reconcilers: @escaping @Sendable () -> [any Reconciler]
    ) -> PluginProcess {
        let process = PluginProcess(
            StoreLink(store), clock, configuration, pipeline: makePipeline, reconcilers: reconcilers
        )
        plugins.append(process)
        return process
    }

    /// Starts the controllers, but for those whose components are `omitted`.
    @discardableResult
    package func addControllers(
        _ configuration: ControllerService.Configuration, omitting omitted: Set<String> = []
    ) -> PluginProcess {
        let service = ControllerService(store: link, configuration)
        return addPlugin(service.hostConfiguration) {
            service.allReconcilers.filter { !omitted.contains($0.component) }
        }
    }

    @discardableResult
    package func addScheduler(
        _ settings: SchedulerConfiguration = SchedulerConfiguration(),
        beside unseen: [UnseenPods] = []
    )
        -> PluginProcess
    {
        addPlugin(SchedulerService(store: link).hostConfiguration) {
            [Scheduler(settings).counting(unseen)]
        }
    }

    /// Starts a node's agent, and its network process if the profile awaits policies.
    @discardableResult
    package func addHost(_ profile: NodeProfile) -> SandboxHost {
        let host = SandboxHost(profile, store: store, gate: pipeline)
        hosts.append(host)
        return host
    }

    // MARK: Objects

    /// Stores objects as they are, without admission. Definitions must precede their objects.
    package func load(_ stored: [(key: Bytes, value: Bytes)]) async throws {
        let definitions: KeyRange = ResourceKind.customResourceDefinition.prefix()
        for isDefinition in [true, false] {
            let part = stored.filter { definitions.contains($0.key) == isDefinition }
            for start in stride(from: 0, to: part.count, by: 100) {
                let puts: [CommitRequest.Mutation] = part[start...].prefix(100).map {
                    .put(key: $0.key, value: $0.value, lease: 0)
                }
                _ = try await link.commit(CommitRequest(mutations: puts))
            }
            try await catalog.synchronize(.cached)
        }
    }

    package func object(_ kind: ResourceKind, _ namespace: String, _ name: String) -> Object? {
        store.objects[kind.key(namespace: namespace, name: name)]?.object
    }

    /// Sorted by namespace and name.
    package func all(_ kind: ResourceKind) -> [Object] {
        store.objects.objects.filter { $0.kind == kind }.sorted { $0.precedes($1) }
            .compactMap(\.object)
    }

    package func pods(onNode node: String) -> [Object] { store.pods(onNode: node) }

    /// Changes a stored object as a client would.
    package func edit(
        _ object: Object, as options: WriteOptions, _ change: (inout Object) -> Void
    ) async throws(APIError) {
        _ = try await pipeline.update(
            object.kind, namespace: object.namespace, name: object.name, options
        ) { stored in
            var changed: Object = stored
            change(&changed)
            return changed.json
        }
    }

    /// Creates the object, or replaces the stored one's members with the given ones.
    package func put(_ json: JSON, _ kind: ResourceKind, as options: WriteOptions)
        async throws(APIError)
    {
        let new = Object(kind: kind, json: json)
        let old: Object? = object(kind, new.namespace, new.name)
        let merged: JSON = old.map { MergePatch.apply(json, to: $0.json) } ?? json
        let checked = try RequestBody.conform(merged, expected: kind, fieldValidation: .strict).json
        if old != nil { return try await edit(new, as: options) { $0.json = checked } }
        _ = try await pipeline.create(kind, checked, namespace: new.namespace, options)
    }

    /// As the eviction subresource does. Throws 429 if a disruption budget forbids it.
    package func evict(_ pod: Object, as options: WriteOptions) async throws(APIError) {
        let request: CommitRequest = try await pipeline.eviction(
            of: pod.name, namespace: pod.namespace, DeleteOptions(), options)
        guard !request.mutations.isEmpty else { return }
        do { _ = try await link.commit(request) } catch { throw APIError(error) }
    }

    // MARK: Time

    package func run(milliseconds: UInt64) async {
        await timeline.run(until: timeline.now.advanced(milliseconds: milliseconds))
    }

    /// Runs until nothing but Events and Leases has changed for `quietSeconds`. Returns false if
    /// that has not happened within `limitSeconds`, or if the timeline was halted.
    package func settle(quietSeconds: UInt64, limitSeconds: UInt64) async -> Bool {
        let start: MonotonicTime = timeline.now
        let limit = start.advanced(milliseconds: limitSeconds.saturatingMultiply(1_000))
        while !timeline.isHalted {
            let quiet: MonotonicTime = max(start, store.lastChange)
                .advanced(milliseconds: quietSeconds.saturatingMultiply(1_000))
            if quiet <= timeline.now { return true }
            if limit <= timeline.now { break }
            await timeline.run(until: min(quiet, limit))
        }
        return false
    }
}

extension SandboxStore {
    /// Sorted by namespace and name.
    func pods(onNode node: String) -> [Object] {
        objects.find(.node, node).filter { $0.kind == .pod }.sorted { $0.precedes($1) }
            .compactMap(\.object)
    }
}
