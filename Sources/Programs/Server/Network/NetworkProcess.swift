import AddressRecords
import Addresses
import Basics
import ClusterDNS
import Credentials
import HTTP
package import Host
package import HostFiles
import HostState
import Ingress
import IngressRoutes
import KernelState
import Kinds
import Launcher
import Logging
import NIOCore
import NIOPosix
import NetworkBudget
import NetworkFaults
import ObjectCache
import Objects
import PluginParameters
import Reconciling
import RemoteStore
import ServiceProxy
import Stalls
import Store
package import Supervisor

/// The Service proxy, DNS and ingress of one host. Like an agent, it reads through the gate.
package struct NetworkProcess: Sendable {
    static let name: String = DataDirectory.networkName

    let hostFiles: StoredHost
    var directory: DataDirectory { hostFiles.directory }
    let layout: ClusterLayout
    let joined: HostSettings?
    let hasForeignPodInterfaces: Bool
    let servers: KnownServers
    let kubernetes: KubernetesOptions
    let link: SupervisorLink?
    let memory: SharedBudget
    let kernel: KernelReconciler
    let log: Logger = .process
    let names: ResolvedNames = ResolvedNames()
    let proxyMetrics: ProxyMetrics = ProxyMetrics()
    let proxyHealth: ProxyHealth = ProxyHealth()
    let faults: FaultBoard = FaultBoard()
    let customDNS: CustomDNS = CustomDNS()
    let kubeletRedirects: KubeletRedirects = KubeletRedirects()

    package init(
        hostFiles: StoredHost, kubernetes: KubernetesOptions, link: SupervisorLink?
    ) throws(HostError) {
        self.hostFiles = hostFiles
        self.kubernetes = kubernetes
        self.link = link
        memory = SharedBudget(limitBytes: try MemoryLimit.networkBytes())
        layout = try hostFiles.layout
        joined = try hostFiles.joined
        hasForeignPodInterfaces = try hostFiles.hasForeignPodInterfaces()
        servers = try KnownServers(hostFiles)
        kernel = KernelReconciler { [log] sentence in
            log.warning(sentence)
        } failed: { [log, faults] piece, error in
            guard let error else { return faults.set([], from: piece) }
            let text: String = "cannot write \(piece): \(error)"
            faults.set([NetworkFault(.host, reason: "RepairFailed", message: text)], from: piece)
            log.warning(text)
            link?.send(.notice("warning: " + text))
        }
    }

    /// A stop under `martlet up` removes the rules. Otherwise they work on until the next start.
    /// `isOrphaned` tells whether the stop came from the supervisor's end, and no signal has come.
    package func run(until stop: StopLatch, isOrphaned: () -> Bool) async throws {
        var lock: DirectoryLock? = try await waitForPredecessor()
        defer { lock?.release() }
        let program: String? = try? executablePath()
        if !sharesPorts { await restart.endPredecessor() }
        // No step from here to the loops waits long for another machine.
        let start = ProgressCounter("its start")
        start.begin()
        DescriptorLimit.raise()
        let settings: NetworkSettings = try hostFiles.network
        let group: any EventLoopGroup = MultiThreadedEventLoopGroup(
            numberOfThreads: ProcessLimits.cores)
        let channel: GRPCChannel = try servers.channel(try clientTLS(), group)
        let overlay: Overlay? = try makeOverlay(settings)
        let remote = RemoteStore(channel: channel)
        let announcer: Announcer? = joined.map {
            Announcer(.pool, host: $0.identity.name, store: remote, log: log)
        }
        let store = LastKnownStore(
            BudgetedStore(remote, trimmer: .forIngress, memory: memory),
            folder: "\(directory.path)/\(Self.name)/last-known",
            nodes: nodeDirectories, log: log)
        let cache = ObjectCache(store: store, scope: .perKind, limits: cacheLimits, log: log)
        let network = await HostNetwork(self, settings, group: group)
        let ways: LocalIngress? = network.proxies.isEmpty ? nil : LocalIngress(self, settings)
        let ingress: IngressPlugin? = await startIngress(settings, store, cache, group, ways)
        let candidacy: Locked<Candidacy> = Locked(
            Candidacy(
                node: joined?.identity.name ?? "",
                servesServices: kubernetes.isEnabled(.proxy) && !network.proxies.isEmpty,
                servesGateways: kubernetes.isEnabled(.ingress),
                ingressPorts: [ingress?.port, ingress?.tlsPort].compactMap { $0 }))
        start.end()
        await stop.run(grace: .seconds(2)) {
            await withTaskGroup(of: Void.self) { tasks in
                tasks.addTask { await network.run(cache, group) }
                tasks.addTask { await store.run() }
                if kubernetes.isEnabled(.dns) { tasks.addTask { await customDNS.run(store) } }
                tasks.addTask { await ProcessProgress.count([group]) }
                tasks.addTask {
                    let name: String = joined?.identity.name ?? hostName()
                    await NetworkWarnings(store: store, hostName: name, log: log).run {
                        postRefusedCopies()
                        return network.proxies.flatMap(\.warnings)
                            + (network.policies?.warnings ?? []) + memory.warnings
                            + customDNS.warnings
                    }
                }
                tasks.addTask { await servers.follow(channel) }
                tasks.addTask { await followNodes(cache, overlay, stop) }
                tasks.addTask { await ingress?.run { admit($0, network, candidacy, announcer) } }
                if let ingress, let ways { tasks.addTask { await ways.run(ingress) } }
                if !network.proxies.isEmpty, let ports = LocalKubeletPorts(self, settings) {
                    tasks.addTask { await ports.run(cache) }
                }
                tasks.addTask { await serveMetrics(settings, network, ingress?.recorder) }
                tasks.addTask { await announcer?.run() }
                tasks.addTask {
                    await reportFaults(cache, ingress) { candidacy.withLock { $0.listeners } }
                }
                tasks.addTask { await follow(cache, network, candidacy, announcer) }
            }
        }
        if sharesPorts, isOrphaned(), network.hasTakenOver {
            do {
                try restart.announce()
                lock.take()?.release()
                log.info("serving DNS and the API relay until the next network process does")
                await restart.waitForRelief(program: program, while: isOrphaned)
                await network.drain()
            } catch {
                log.warning("DNS and the API relay pause during the restart: \(error)")
            }
        }
        await network.remove()
        channel.close()
    }

    /// Decoded documents and queued changes come on top of the copies that the budget counts.
    private var cacheLimits: ObjectCache.Limits {
        var limits = ObjectCache.Limits()
        limits.sweepBytes = min(limits.sweepBytes, memory.limitBytes / 16)
        limits.subscriptionBytes = min(limits.subscriptionBytes, memory.limitBytes / 8)
        return limits
    }

    /// The ingress cannot report an Ingress that it never gets.
    private func postRefusedCopies() {
        let refused: [EventRecord] = memory.refusedCopies.filter { $0.regarding.kind == .ingress }
        faults.set(
            refused.map { NetworkFault(.unusable, $0.regarding, $0.message) }, from: "copies")
    }

    /// Lets connections to these ports of Gateways pass the host's guard, and competes with them
    /// for their addresses.
    private func admit(
        _ sockets: Set<ListenerSocket>, _ network: HostNetwork, _ candidacy: Locked<Candidacy>,
        _ announcer: Announcer?
    ) {
        let ports: Set<HostPort> = Set(
            sockets.map { HostPort(UInt16(clamping: $0.port), isUDP: $0.isUDP, at: $0.address) })
        for proxy in network.proxies { proxy.poolAddresses.setListeners(ports) }
        candidacy.withLock { candidacy in
            guard candidacy.listeners != ports else { return }
            candidacy.listeners = ports
            announcer?.want(candidacy.addresses, offers: candidacy.offers)
        }
    }

    var restart: ServiceRestart { ServiceRestart(directory) }

    /// Whether DNS and the API relay pass from one network process to the next without a pause.
    var sharesPorts: Bool { joined != nil && ServiceRestart.isEnabled }

    func warn(_ text: String) {
        log.warning(text)
        link?.send(.notice("warning: " + text))
    }

    /// Warns of a part that could not start, and publishes that for as long as the process runs.
    func warnOfMissingPart(_ text: String) {
        warn(text)
        faults.set([NetworkFault(.host, reason: "NotStarted", message: text)], from: text)
    }

    /// A joined host has kube-proxy's port by default, unless it leaves Services to another proxy.
    private func serveMetrics(
        _ settings: NetworkSettings, _ network: HostNetwork, _ ingress: RequestRecorder?
    ) async {
        let isProxy: Bool = !network.proxies.isEmpty && kubernetes.isEnabled(.proxy)
        await MetricsPort.serve(
            [network.proxies.isEmpty ? nil : proxyMetrics, ingress],
            on: kubernetes.proxyMetricsPort ?? (isProxy && joined != nil ? 10_249 : nil),
            pages: isProxy ? ["/proxyMode": settings.proxyMode.rawValue] : [:])
    }

    static func lockPath(in directory: DataDirectory) -> String { directory.path + "/network.lock" }

    /// One whose supervisor was killed may still be removing its rules.
    private func waitForPredecessor() async throws -> DirectoryLock {
        let path: String = Self.lockPath(in: directory)
        let lock: DirectoryLock? = try? await onThread {
            try DirectoryLock(path: path, waitingMilliseconds: 5_000)
        }
        return try lock ?? DirectoryLock(path: path)
    }

    private func startIngress(
        _ settings: NetworkSettings, _ store: any Store, _ cache: ObjectCache,
        _ group: any EventLoopGroup, _ ways: LocalIngress?
    ) async -> IngressPlugin? {
        guard kubernetes.isEnabled(.ingress) else { return nil }
        let host: String = joined?.identity.address.description ?? ClusterLayout.Replica.loopback
        let recorder: RequestRecorder? =
            kubernetes.logsIngressRequests || (kubernetes.proxyMetricsPort ?? 0) > 0
            ? RequestRecorder(accessLog: kubernetes.logsIngressRequests ? log : nil) : nil
        var options: IngressOptions = ingressOptions(settings)
        options.joinedAddress = joined == nil ? nil : host
        options.hasLocalPool = joined == nil && kubernetes.isEnabled(.controllers)
        options.datagramAddresses = joined.map {
            [host] + [$0.ipv6Address?.description].compactMap { $0 }
        }
        options.faults = faults
        (options.clusterDomain, options.nodePorts) = (settings.clusterDomain, settings.nodePorts)
        options.reportUse = { ways?.follow($0) }
        options.trustedProxies = kubernetes.network.trustedProxies
        options.defaultCertificatePath = kubernetes.network.defaultCertificatePath
        options.readsProxyHeader = kubernetes.network.readsProxyHeader
        options.resolveForwarded = { [upstreams = kubernetes.network.dnsUpstreams] in
            resolveForwardedName($0, among: upstreams, on: group.next())
        }
        let served: [HostPort] = settings.servedPorts(layout, joined, kubernetes)
        for port in served where port.isOpen(at: joined == nil ? IPAddress(host) : nil) {
            if !port.isUDP {
                options.reservedPorts.insert(Int(port.number))
            } else if port.isOpen(at: IPAddress(host)) {
                options.reservedUDPPorts.insert(Int(port.number))
            }
        }
        options.singleAddressPorts = options.reservedPorts.subtracting(
            served.filter { !$0.isUDP && $0.address == nil }.map { Int($0.number) })
        let ingress: IngressPlugin = await IngressPlugin.start(
            options, store: store, cache: cache, group: group,
            recorder: recorder, memory: memory, uploadFolder: "\(directory.path)/\(Self.name)",
            log: log)
        for failure in ingress.failures {
            let flag: String = failure.isTLS ? "--ingress-tls-port" : "--ingress-port"
            warn("the ingress \(failure.message); choose another port with \(flag)")
        }
        var urls: [String] = []
        if let port = ingress.port { urls.append("http://\(host):\(port)") }
        if let port = ingress.tlsPort { urls.append("https://\(host):\(port)") }
        // For an isolated cluster, `ClusterEntrances` names those that the host reaches.
        if !urls.isEmpty, OwnNamespaces.current == nil {
            link?.send(.notice("ingress: " + urls.joined(separator: " ")))
        }
        return ingress
    }

    private func follow(
        _ cache: ObjectCache, _ network: HostNetwork, _ candidacy: Locked<Candidacy>,
        _ announcer: Announcer?
    ) async {
        let follower = ViewFollower(
            cache: cache, kinds: [.service, .endpointSlice, .node],
            indexes: [.endpointSlice: [.label]])
        var isFirst: Bool = true
        let progress = ProgressCounter("following Services")
        await kubeletRedirects.run(follower, memory) { view, changes in
            progress.begin()
            defer { progress.end() }
            await network.observe(view, changes)
            if kubernetes.isEnabled(.proxy) {
                for proxy in network.proxies {
                    proxy.observe(view, changes, redirects: kubeletRedirects.current)
                }
            } else {
                for proxy in network.proxies {
                    if isFirst { proxy.observe(ClusterView(kinds: []), []) }
                    // The guard also covers Gateways' addresses.
                    _ = proxy.poolAddresses.observe(changes)
                }
            }
            candidacy.withLock { candidacy in
                guard let announcer, candidacy.observe(view, changes) else { return }
                announcer.want(candidacy.addresses, offers: candidacy.offers)
            }
            if isFirst, network.proxies.isEmpty { link?.send(.ready) }
            isFirst = false
        }
    }

    func clientTLS() throws(HostError) -> TLSClientOptions {
        var tls: TLSClientOptions = try directory.nodeTLS(Self.name)
        tls.isFromNode = true
        return tls
    }
}
