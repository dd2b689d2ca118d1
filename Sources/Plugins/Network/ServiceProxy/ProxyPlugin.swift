import Basics
import Documents
import Host
import HostState
package import KernelState
import Kinds
package import Logging
package import NIOCore
package import NetworkBudget
package import ObjectCache
import Objects
package import Reconciling
import Views

/// Keeps the kernel's rules of one IP family in step with Services and EndpointSlices.
///
/// Changes that arrive while the backend is busy are merged by Service, so the backlog never
/// exceeds the number of Services.
package final class ProxyPlugin: Sendable {
    private struct Work {
        /// Nil until the first view has been seen. Rules from before a restart stay until then.
        var services: [String: ServiceQueue.Entry]?
        /// When the oldest of these changes arrived.
        var changed: MonotonicTime?
    }

    /// What `warnings` is made of, by Service.
    private struct Problems {
        var refusals: [String: EventRecord] = [:]
        /// An event without a message for each Service with node ports or external addresses.
        var exposed: [String: EventRecord] = [:]
        var conflicts: [String: String] = [:]
    }

    /// What compiles a Service again when the host's addresses or the ServiceCIDRs change.
    private struct Source {
        let service: CoreV1.Service
        let slices: [DiscoveryV1.EndpointSlice]
        let cost: Int
    }

    package let poolAddresses: PoolAddresses = PoolAddresses()
    private let metrics: ProxyMetrics
    private let health: ProxyHealth
    private let family: IPFamily
    private let host: Locked<HostTopology>
    private let backend: any ProxyBackend
    private let servers: @Sendable () -> [AddressPort]
    private let log: Logger
    private let budget: Locked<ServiceBudget> = Locked(ServiceBudget())
    private let memory: BudgetAccount
    /// What the other hosts report, by node.
    private let remotePorts: Locked<[String: TakenPorts]> = Locked([:])
    private let problems: Locked<Problems> = Locked(Problems())
    /// Of the Services outside the Service range, and of the exposed ones if `nodePortRanges` is
    /// set. Whoever compiles holds this lock until the result is posted, so that an older one never
    /// follows a newer.
    private let sources: Locked<[String: Source]> = Locked([:])
    private let work: Locked<Work> = Locked(Work())
    private let wakeup: Wakeup = Wakeup()
    /// Yields when a Service is outside the Service range.
    private let strays = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    /// `servers` gives the addresses of the API servers and the store, which no Service may take.
    package init(
        host: HostTopology, backend: any ProxyBackend, metrics: ProxyMetrics, health: ProxyHealth,
        servers: @escaping @Sendable () -> [AddressPort], memory: SharedBudget, log: Logger
    ) {
        self.memory = memory.account(.rules, ifRefused: "The Service gets no traffic")
        var host: HostTopology = host
        host.nodePortAddresses = HostInterface.addresses(in: host.nodePortRanges, host.family)
        family = host.family
        self.metrics = metrics
        self.health = health
        health.expect(host.family)
        self.host = Locked(host)
        self.backend = backend
        self.servers = servers
        self.log = log
    }

    /// An event for each Service that is over a limit or asks for a host's port.
    package var warnings: [EventRecord] {
        let now: Problems = problems.withLock { $0 }
        return now.refusals.values
            + now.conflicts.compactMap { key, message in
                var event: EventRecord? = now.exposed[key]
                event?.message = message
                return event
            }
    }

    /// Takes the changes of a view of Services, EndpointSlices and Nodes, and the host's present
    /// `HostTopology.redirects`.
    package func observe(
        _ view: ClusterView, _ changes: [Change], redirects: [AddressPort: AddressPort] = [:]
    ) {
        sources.withLock { observe(view, changes, redirects, &$0) }
    }

    private func observe(
        _ view: ClusterView, _ changes: [Change], _ redirects: [AddressPort: AddressPort],
        _ sources: inout [String: Source]
    ) {
        let old: HostTopology = host.withLock { $0 }
        var topology: HostTopology = old
        topology.redirects = redirects
        let own: [Object?] = old.nodes.map { view.object(.node, "", $0.name) }
        for (index, node) in own.enumerated() {
            topology.nodes[index].zone = node?.label(ServiceLabels.zone)
        }
        if poolAddresses.observe(changes) { topology.poolAddresses = poolAddresses.all }
        health.setEligible(own.isEmpty || !own.allSatisfy(Self.isLeaving))
        for change in changes
        where change.kind == .node && !old.nodes.contains(where: { $0.name == change.latest.name })
        {
            remotePorts.withLock { $0[change.latest.name] = change.new.map(TakenPorts.init) }
        }
        var keys: Set<ObjectReference> = memory.takeTurned().union(changes.flatMap(\.services))
        if topology != old {
            host.withLock { [topology] in $0 = topology }
            keys.formUnion(view.all(.service).map { ObjectReference($0) })
        }
        let compiled: [String: ServiceQueue.Entry] = compile(keys, view, topology, &sources)
        post { work in
            if work.services == nil { work.services = [:] }
            if work.changed == nil, !compiled.isEmpty { work.changed = MonotonicTime.now() }
            work.services?.merge(compiled) { _, new in new }
        }
    }

    private static func isLeaving(_ node: Object?) -> Bool {
        guard let node else { return false }
        return node.isBeingDeleted
            || CoreV1.Node(node).spec.taints.contains { $0.key == "ToBeDeletedByClusterAutoscaler" }
    }

    private func compile(
        _ keys: Set<ObjectReference>, _ view: ClusterView, _ topology: HostTopology,
        _ sources: inout [String: Source]
    ) -> [String: ServiceQueue.Entry] {
        typealias Input = (
            key: ObjectReference, object: Object?, slices: [DiscoveryV1.EndpointSlice], cost: Int,
            created: String
        )
        func input(_ key: ObjectReference) -> Input {
            guard let object = view[key] else { return (key, nil, [], 0, "") }
            let slices: [DiscoveryV1.EndpointSlice] = view.endpointSlices(of: key).map {
                DiscoveryV1.EndpointSlice($0)
            }
            let created: String? = object.json.path("metadata", "creationTimestamp")?.stringValue
            let cost: Int = ServiceBudget.cost(CoreV1.Service(object), slices)
            return (key, object, slices, cost, created ?? "")
        }
        let inputs: [Input] = keys.map(input).sorted { ($0.created, $0.key) < ($1.created, $1.key) }
        let (refusals, readmitted) = budget.withLock { $0.update(inputs.map { ($0.key, $0.cost) }) }
        let claims: [MemoryClaim] = inputs.compactMap { input in
            guard let object = input.object, (1...ServiceBudget.serviceMax).contains(input.cost)
            else { return nil }
            let bytes: Int = ServiceBudget.bytes(CoreV1.Service(object), cost: input.cost)
            return MemoryClaim(bytes, for: object)
        }
        memory.claim(claims, replacing: Array(keys))
        var compiled: [String: ServiceQueue.Entry] = [:]
        for (key, object, slices, cost, _) in inputs + readmitted.map(input) {
            var entry = ServiceQueue.Entry(
                namespace: key.namespace, cost: 0, service: CompiledService())
            var refusal: EventRecord?
            var exposure: EventRecord?
            var isStray: Bool = false
            if let object, let cause = refusals[key] {
                let message: String = "The Service gets no traffic: \(cause)"
                refusal = EventRecord(.warning, "ServiceRefused", message, about: object)
            } else if let object, !memory.refuses(key) {
                entry.cost = cost
                entry.service = RouteCompiler.compile(
                    CoreV1.Service(object), slices: slices, host: topology)
                let address: IPAddress? = RouteCompiler.clusterIP(
                    of: CoreV1.Service(object), family)
                isStray = address.map(topology.serviceRange.contains) == false
                if isStray { strays.continuation.yield() }
                if isStray || entry.service.routes.contains(where: { $0.origin != .clusterIP }) {
                    exposure = EventRecord(.warning, "PortInUse", "", about: object)
                }
            }
            let name: String = "\(key.namespace)/\(key.name)"
            compiled[name] = entry
            sources[name] = nil
            if let object, exposure != nil, isStray || !topology.nodePortRanges.isEmpty {
                sources[name] = Source(service: CoreV1.Service(object), slices: slices, cost: cost)
            }
            problems.withLock { [refusal, exposure] in
                $0.refusals[name] = refusal
                $0.exposed[name] = exposure
            }
        }
        return compiled
    }

    /// Serves the ranges of ServiceCIDRs on the host too, until the task is cancelled. They are
    /// read only once a Service needs it.
    package func followServiceRanges(_ cache: ObjectCache, interface: HostInterface) async {
        if !interface.addedRoutes(for: host.withLock { $0 }).isEmpty { strays.continuation.yield() }
        for await _ in strays.stream {
            await ViewFollower(cache: cache, kinds: [.serviceCIDR]).run { view, _ in
                let ranges: [IPNetwork] = view.all(.serviceCIDR).flatMap(\.serviceRanges)
                    .filter { $0.family == family }
                sources.withLock { recompile($0) { $0.addedServiceRanges = ranges } }
                let addresses: [IPAddress] = servers().map(\.address)
                interface.route(added: ranges.filter { !addresses.contains(where: $0.contains) })
            }
        }
    }

    /// Moves the node ports with the host's addresses.
    private func followAddresses(_ sources: [String: Source]) {
        recompile(sources) {
            $0.nodePortAddresses = HostInterface.addresses(in: $0.nodePortRanges, family)
        }
    }

    private func recompile(_ sources: [String: Source], after change: (inout HostTopology) -> Void)
    {
        let old: HostTopology = host.withLock { $0 }
        var topology: HostTopology = old
        change(&topology)
        guard topology != old else { return }
        host.withLock { [topology] in $0 = topology }
        let compiled: [String: ServiceQueue.Entry] = sources.mapValues {
            ServiceQueue.Entry(
                namespace: $0.service.metadata.namespace, cost: $0.cost,
                service: RouteCompiler.compile($0.service, slices: $0.slices, host: topology))
        }
        post { $0.services?.merge(compiled) { _, new in new } }
    }

    /// Runs until the task is cancelled, and leaves the rules in place.
    ///
    /// `report` is told the outcome of the first transaction.
    package func run(
        _ kernel: KernelReconciler, group: any EventLoopGroup, report: (KernelError?) -> Void
    ) async {
        var queue = ServiceQueue()
        var table = RouteTable()
        var claims = NodePortClaims(scope: family.nft)
        var listeners = ListenerSet(
            group: group, reserved: host.withLock { $0.servedPorts }, health: health, log: log)
        var flows = StaleFlows()
        var succeeded: Bool?
        var changed: MonotonicTime?
        let name: String = "the \(family.rawValue) Service rules"
        let topics: Set<KernelReconciler.Topic> =
            backend is IPVSBackend ? [.rules, .routing] : [.rules]
        await kernel.keep(name, watching: topics, wakeup: wakeup) { pass in
            if pass.isPoll { sources.withLock { followAddresses($0) } }
            let batch: Work = takeWork()
            guard let arrived = batch.services else { return }
            let started: MonotonicTime = .now()
            changed = changed ?? batch.changed
            queue.add(arrived)
            let routes: [String: [ServiceRoute]] = queue.take(all: succeeded != true)
                .mapValues(\.routes)
            if !queue.isEmpty { wakeup.signal() }
            let needsPorts: Bool =
                claims.update(routes, retries: pass.isPoll) || table.wouldExpose(routes)
                || pass.isPoll && problems.withLock { !$0.exposed.isEmpty }
            let (old, new) = table.update(routes, taken: needsPorts ? takenPorts(claims) : nil)
            if needsPorts {
                let found = table.conflicts.merging(claims.conflicts) { $1 }
                problems.withLock { $0.conflicts = found }
            }
            flows.note(old: old, new: new)
            var isCurrent: Bool = succeeded == true
            if isCurrent { isCurrent = await update(old, new, of: table, pass) }
            var failure: KernelError?
            if !isCurrent {
                let all: RouteSet = table.all
                flows.note(old: RouteSet(), new: all)
                do throws(KernelError) { try await backend.replace(with: all) } catch {
                    failure = error
                }
            }
            if failure == nil {
                metrics.synced(started: started, changed: changed)
                health.updated(family)
                changed = nil
            }
            await listeners.update(arrived.mapValues(\.service))
            if pass.isPoll { await listeners.retry() }
            if succeeded == nil { report(failure) }
            succeeded = failure == nil
            if let failure { throw failure }
            if !flows.isEmpty {
                do { try await flows.delete(family) } catch {
                    log.warning("stale UDP flows remain: \(error)")
                }
                flows = StaleFlows()
            }
        }
        await listeners.close()
    }

    private func takenPorts(_ claims: NodePortClaims) -> TakenPorts {
        let topology: HostTopology = host.withLock { $0 }
        let addresses: [IPAddress] = PoolAddresses.onInterfaces()
        var taken = TakenPorts()
        taken.add(
            served: topology.servedPorts + servers().map { HostPort($0.port, at: $0.address) },
            listening: HostPort.listening(),
            at: addresses.filter { $0.family == family && !topology.poolAddresses.contains($0) }
                + topology.nodes.map(\.address))
        for ports in remotePorts.withLock({ $0 }).values { taken.formUnion(ports) }
        // A joined host gives up no port, because any user's program can hold a claim.
        if topology.nodes.allSatisfy({ topology.clusterRange.contains($0.address) }) {
            taken.foreign = Set(claims.refused.values.joined()).filter {
                !topology.clusterRange.contains($0.destination.address)
            }
        }
        return taken
    }

    /// False if the kernel may now differ from the table.
    private func update(
        _ old: RouteSet, _ new: RouteSet, of table: RouteTable, _ pass: KernelReconciler.Pass
    ) async -> Bool {
        do {
            try await backend.update(from: old, to: new)
            return try await backend.holds({ table.all }, pass)
        } catch {
            log.warning("rewriting all Service rules: \(error)")
            return false
        }
    }

    private func takeWork() -> Work {
        work.withLock { work in
            let taken: Work = work
            work = Work(services: taken.services == nil ? nil : [:])
            return taken
        }
    }

    private func post(_ change: @Sendable (inout Work) -> Void) {
        work.withLock { change(&$0) }
        wakeup.signal()
    }
}
