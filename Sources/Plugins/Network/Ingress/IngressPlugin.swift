public import Basics
import HTTP
import Host
package import IngressRoutes
import Kinds
public import Logging
public import NIOCore
public import NetworkBudget
public import NetworkFaults
public import ObjectCache
import Objects
import Reconciling
public import Store

public struct IngressOptions: Sendable {
    public var listenAddresses: [String]
    /// Nil switches a port off.
    public var port: Int?
    public var tlsPort: Int?
    /// Published in `status.loadBalancer` of each served Ingress.
    public var statusAddresses: [String]
    /// The `source.host` of Events. On a joined host, also the name of its Node.
    public var hostName: String
    /// Martlet's own TCP and UDP ports at the listen addresses, which no Gateway gets.
    public var reservedPorts: Set<Int> = []
    public var reservedUDPPorts: Set<Int> = []
    /// The reserved TCP ports that are bound at one address, and thus free at a Gateway's own.
    package var singleAddressPorts: Set<Int> = []
    /// Nil for the defaults.
    package var nodePorts: ClosedRange<Int>?
    package var clusterDomain: String?
    /// Where UDP listeners are opened, if not at the listen addresses. An answer must come from the
    /// address that was asked, so these are no wildcards.
    public var datagramAddresses: [String]?
    /// The address of a joined host; nil under `martlet up`, which has no other hosts.
    public var joinedAddress: String?
    /// Whether a Gateway that cannot share the host's address gets one of a local pool.
    public var hasLocalPool: Bool = false
    /// The load balancers that are trusted to report a client's address and scheme.
    public var trustedProxies: [IPNetwork] = []
    /// Whether their connections start with a header of the PROXY protocol.
    public var readsProxyHeader: Bool = false
    /// The PEM file with the certificate and key for names that have none of their own.
    public var defaultCertificatePath: String?
    /// Looks up a name whose domain has its own DNS servers, and may block. Nil for other names.
    public var resolveForwarded: @Sendable (String) -> [IPAddress]? = { _ in nil }
    /// Is told of the routes that fail or are closed.
    public var faults: FaultBoard = FaultBoard()
    /// Is called whenever the use may have changed, once the routes and certificates are loaded.
    package var reportUse: @Sendable (IngressUse) -> Void = { _ in }

    public init(
        listenAddresses: [String], port: Int?, tlsPort: Int?, statusAddresses: [String],
        hostName: String
    ) {
        self.listenAddresses = listenAddresses
        self.port = port
        self.tlsPort = tlsPort
        self.statusAddresses = statusAddresses
        self.hostName = hostName
    }
}

/// The ingress controller of one host: a reverse proxy that follows Ingresses and Gateways.
public struct IngressPlugin: Sendable {
    public struct ListenFailure: Sendable {
        public let port: Int
        public let isTLS: Bool
        public let message: String
    }

    private let options: IngressOptions
    private let store: any Store
    private let cache: ObjectCache
    private let proxy: Proxy
    public let recorder: RequestRecorder?
    private let log: Logger
    private var listeners: [any Channel] = []
    private var defaultCertificate: CertificateFile?
    private let isLoaded: Locked<Bool> = Locked(false)
    /// The ports as bound.
    public private(set) var port: Int?
    public private(set) var tlsPort: Int?
    public private(set) var failures: [ListenFailure] = []

    /// Binds the ports that it can, and lists the others in `failures`. Request bodies that
    /// wait for their end are kept in `uploadFolder`.
    public static func start(
        _ options: IngressOptions, store: any Store, cache: ObjectCache, group: any EventLoopGroup,
        recorder: RequestRecorder? = nil, memory: SharedBudget, uploadFolder: String, log: Logger
    ) async -> IngressPlugin {
        let proxy = Proxy(
            group: group, trustedProxies: options.trustedProxies,
            readsProxyHeader: options.readsProxyHeader, recorder: recorder, memory: memory,
            uploadFolder: uploadFolder, log: log)
        proxy.names.forwarder.withLock { $0.resolve = options.resolveForwarded }
        proxy.names.domain.withLock { $0 = options.clusterDomain ?? $0 }
        var plugin = IngressPlugin(
            options: options, store: store, cache: cache, proxy: proxy, recorder: recorder,
            log: log)
        plugin.defaultCertificate = options.defaultCertificatePath.map {
            CertificateFile($0, selector: proxy.certificates, faults: options.faults)
        }
        await plugin.defaultCertificate?.refresh()
        if let port = options.port { plugin.port = await plugin.listen(port, isTLS: false) }
        if let port = options.tlsPort { plugin.tlsPort = await plugin.listen(port, isTLS: true) }
        return plugin
    }

    private mutating func listen(_ port: Int, isTLS: Bool) async -> Int? {
        var bound: Int?
        for host in options.listenAddresses {
            do {
                let channel = try await proxy.listen(host: host, port: bound ?? port, isTLS: isTLS)
                listeners.append(channel)
                bound = channel.localAddress?.port
            } catch {
                let reason = ConnectFailure.text(error).trimmingPrefix("connect: ")
                let message = "cannot listen on \(host):\(port): \(reason)"
                failures.append(ListenFailure(port: port, isTLS: isTLS, message: message))
            }
        }
        return bound
    }

    /// Serves `port` or `tlsPort` at one more address, until the caller closes the channel.
    package func listen(at address: IPAddress, port: Int) async throws -> any Channel {
        let channel: any Channel = try await proxy.listen(
            host: address.description, port: port, isTLS: port == tlsPort)
        try await channel.setOption(.autoRead, value: true).get()
        return channel
    }

    /// Serves until the task is cancelled, then lets open requests end. The last known routes
    /// stay in use while the store is unreachable.
    public func run() async { await run { _ in } }

    /// Also reports the ports that are served at Gateways' own addresses, whenever they may differ.
    package func run(reportOwnPorts: @escaping @Sendable (Set<ListenerSocket>) -> Void) async {
        let watcher = ObjectWatcher(store: store, memory: proxy.memory)
        let secrets = SecretTracker(watcher: watcher, proxy: proxy)
        let gateways = GatewayController(
            host: listenerHost, listenAddresses: options.listenAddresses,
            datagramAddresses: options.datagramAddresses ?? options.listenAddresses, store: store,
            watcher: watcher, proxy: proxy, recorder: recorder, log: log,
            reportOwnPorts: reportOwnPorts)
        let writer = StatusWriter(store: store, log: log)
        let status = Locked(
            IngressStatusReconciler(
                hosts: listeners.isEmpty ? [] : options.statusAddresses,
                ports: [port, tlsPort].compactMap { $0 }))
        let compiler = RouteCompiler(memory: proxy.memory)
        let (routeWarnings, signInWarnings) = (Locked<[EventRecord]>([]), Locked<[EventRecord]>([]))
        let (wakeUps, wake) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await defaultCertificate?.follow() }
            tasks.addTask { await gateways.run(cache: cache) }
            tasks.addTask { await followNode(status, writer, gateways) }
            tasks.addTask { await followClasses(status, writer) }
            tasks.addTask {
                await writer.run { key, given in
                    var context: ReconcileContext = given
                    return status.withLock { $0.reconcile(key, &context) }
                }
            }
            tasks.addTask { await Pulse.deadlines.run(everyMilliseconds: 1_000, proxy.tick) }
            tasks.addTask {
                await Pulse.polls.run(everyMilliseconds: 1_000) {
                    reportUse(status)
                    proxy.postFailures(to: options.faults)
                    options.faults.set(
                        NetworkFault.unusable(among: await secrets.warnings), from: "route secrets")
                    signInWarnings.withLock { [warnings = postSignInFaults()] in $0 = warnings }
                    recorder?.flush()
                    wake.yield()
                }
            }
            tasks.addTask(executorPreference: Pulse.polls) {
                await report(at: wakeUps) {
                    let signIns: [EventRecord] = signInWarnings.withLock { $0 }
                    return await secrets.warnings + routeWarnings.withLock { $0 } + signIns
                }
            }
            tasks.addTask {
                var plan = RoutePlan(tlsPort: tlsPort)
                var isAccepting = false
                var servesAnyHost = false
                for await _ in compiler.results {
                    let (results, isComplete) = compiler.takeResults()
                    for routes in results {
                        plan.update(routes)
                        recorder?.follow(routes)
                    }
                    plan.setPins(from: compiler.pinHolder)
                    await secrets.follow(results)
                    await proxy.update(plan.router)
                    var dirty = DirtyKeys()
                    for routes in results { status.withLock { $0.follow(routes, dirty: &dirty) } }
                    writer.mark(dirty.keys)
                    routeWarnings.withLock { [warnings = plan.warnings] in $0 = warnings }
                    options.faults.set(plan.faults, from: "route plan")
                    wake.yield()
                    if plan.router.servesAnyHost != servesAnyHost {
                        servesAnyHost.toggle()
                        await gateways.setIngressForAnyHost(servesAnyHost)
                    }
                    if isComplete, !isAccepting { await accept(after: secrets, gateways) }
                    isAccepting = isComplete
                    reportUse(status)
                }
            }
            let follower = ViewFollower(
                cache: cache, kinds: NamespaceObjects.kinds, indexes: [.endpointSlice: [.label]])
            await proxy.memory.run(follower) { view, changes in
                proxy.observe(view, changes)
                var dirty = DirtyKeys()
                status.withLock { $0.followService(in: view, dirty: &dirty) }
                writer.mark(dirty.keys)
                compiler.observe(view, changes)
                let removed = RemovedEndpoints(view, changes)
                if !removed.isEmpty { await proxy.retire(removed) }
            }
        }
        for listener in listeners { try? await listener.close().get() }
        await proxy.drain()
        recorder?.flush()
        await secrets.stop()
        await compiler.stop()
    }

    private func reportUse(_ status: Locked<IngressStatusReconciler>) {
        guard isLoaded.withLock({ $0 }) else { return }
        let hasGateway: Bool = [port, tlsPort].contains { number in
            number.flatMap { proxy.latestRoutes?.gateways.port($0, at: nil) } != nil
        }
        status.withLock { options.reportUse($0.use == .unused && hasGateway ? .shared : $0.use) }
    }

    /// Posts the routes whose `auth-url` may lead to the wrong backend, and returns their warnings.
    private func postSignInFaults() -> [EventRecord] {
        guard let routes: Routes = proxy.latestRoutes else { return [] }
        let events: [EventRecord] =
            routes.pinWarnings(ports: listenerHost.ingressPorts)
            + proxy.catchAlls.warnings(for: routes)
        options.faults.set(
            events.map { NetworkFault(.closed, $0.regarding, $0.message) }, from: "route sign-ins")
        return events
    }

    private func report(at wakeUps: AsyncStream<Void>, _ warnings: () async -> [EventRecord]) async
    {
        let source = EventSource(component: "martlet-ingress", host: options.hostName)
        var writer = EventWriter(store: store, source: source)
        var schedule = WarningSchedule()
        for await _ in wakeUps {
            let due: [EventRecord] = schedule.takeDue(await warnings(), now: .now())
            do {
                try await writer.write(due)
            } catch {
                schedule.retry(due, now: .now())
                for one in due {
                    log.warning(
                        "Ingress \(one.regarding.name): \(one.message) (no Event: \(error))")
                }
            }
        }
    }

    private func followClasses(_ status: Locked<IngressStatusReconciler>, _ writer: StatusWriter)
        async
    {
        await ViewFollower(cache: cache, kinds: [.ingressClass]).run { view, changes in
            var dirty = DirtyKeys()
            let first: [ObjectReference] = status.withLock { reconciler in
                for change in changes {
                    reconciler.observe(change, in: view, now: .now(), dirty: &dirty)
                }
                return reconciler.startKeys
            }
            writer.mark(first + dirty.keys)
        }
    }

    /// A host must not add the address that `AddressController` withdraws.
    private func followNode(
        _ status: Locked<IngressStatusReconciler>, _ writer: StatusWriter,
        _ gateways: GatewayController
    ) async {
        guard options.joinedAddress != nil, !options.statusAddresses.isEmpty else { return }
        await ViewFollower(cache: cache, kinds: [.node]).run { view, _ in
            let node: Object? = view.object(.node, "", options.hostName)
            let isReady: Bool = node.map(AddressController.isReady) == true
            var dirty = DirtyKeys()
            status.withLock { $0.setHostReady(isReady, dirty: &dirty) }
            writer.mark(dirty.keys)
            await gateways.setHostReady(isReady)
        }
    }

    private var listenerHost: ListenerHost {
        var host = ListenerHost()
        if let port { host.ingressPorts[port] = false }
        if let tlsPort { host.ingressPorts[tlsPort] = true }
        host.reservedPorts = options.reservedPorts
        host.reservedUDPPorts = options.reservedUDPPorts
        host.singleAddressPorts = options.singleAddressPorts
        host.nodePorts = options.nodePorts ?? host.nodePorts
        host.address = options.joinedAddress
        host.statusAddresses = options.statusAddresses
        host.isOnlyHost = options.joinedAddress == nil
        host.hasLocalPool = options.hasLocalPool
        host.nodeName = options.joinedAddress == nil ? nil : options.hostName
        return host
    }

    /// After a restart, clients wait for routes and certificates instead of getting wrong ones.
    private func accept(after secrets: SecretTracker, _ gateways: GatewayController) async {
        // Not for long: the Ingresses must also be served if the Gateways cannot be read.
        for _ in 0..<1_000 where await !gateways.isReady {
            try? await Task.sleep(for: .milliseconds(10))
        }
        while await !secrets.isLoaded, (try? await Task.sleep(for: .milliseconds(10))) != nil {}
        for listener in listeners { try? await listener.setOption(.autoRead, value: true).get() }
        isLoaded.withLock { $0 = true }
    }
}
