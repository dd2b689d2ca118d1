import AddressRecords
import Addresses
import Basics
import CRI
package import Configuration
import Credentials
import Documents
import GateCalls
import HTTP
import Health
import Host
package import HostFiles
import Joining
import Kinds
import KubernetesClient
import Launcher
import Logging
import NIOCore
import NIOPosix
import NodeAgent
import Objects
import PluginParameters
package import PodRuntime
import ProcessRuntime
import RemoteStore
import Resources
import SettingsSync
package import Supervisor
import VolumeCopies
import Volumes

/// One node agent: it reaches the store through the gate on the API ports, and holds a tunnel to
/// every API server, over which logs are asked for.
package struct AgentProcess {
    package let hostFiles: StoredHost
    package var directory: DataDirectory { hostFiles.directory }
    package let layout: ClusterLayout
    package let node: String
    let log: Logger = .process
    package let link: SupervisorLink?
    package let kubernetes: KubernetesOptions
    private let mounts: [NodeMount]

    /// Why an agent ends: a cluster that stops takes its pods along, an agent alone leaves them.
    package enum StopReason: Sendable {
        case signal
        case supervisorGone
    }

    /// - Parameters:
    ///   - hurry: until it is raised, pods that end with the agent get their grace periods.
    ///   - connectivity: what `martlet fault` wants done to the connections to the servers.
    package func run(
        until stop: StopLatch, hurry: StopLatch, connectivity: Watched<Connectivity>,
        reason: @escaping @Sendable () -> StopReason
    ) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        await VolumeCopier.resumeWriters(directory, node: node)
        let joined: HostSettings? = try hostFiles.joined
        let servers: KnownServers = try KnownServers(hostFiles)
        let membership: HostMembership? = try joined.map {
            try HostMembership(hostFiles, $0, servers, link)
        }
        await membership?.whenRemoved { await leaveWithoutAgent() }
        await membership?.repair(until: stop)
        let tls = try clientTLS()
        let channel: GRPCChannel = try servers.channel(tls, group, isAgent: true)
        let route = await ServerRoute(to: servers, for: channel, wanted: connectivity, link: link)
        let rerouting: Task<Void, Never> = Task { await route.follow() }
        defer { rerouting.cancel() }
        let store = RemoteStore(channel: channel)
        let network: NetworkSettings = try hostFiles.network
        keepRuntimeID()
        if joined == nil { takeLock() }
        let outlivesAgent: Bool = joined != nil && ServiceRestart.isEnabled
        let runtime: any ContainerRuntime = try await makeRuntime(
            group, clusterRange: network.clusterRange, outlivesAgent: outlivesAgent)
        await checkHost(for: runtime)
        let probes = try await makeProbes(network, joined)
        await loadImportedImages(into: runtime)
        var configuration: NodeAgent.Configuration = hostConfiguration(network, joined, probes)
        configuration.api = KubernetesClient(sharing: channel, tls: tls) { route.endpoints }
        if let membership { configuration.register = { await membership.register() } }
        configuration.settings = try NodeSettings(arguments: kubernetes.kubeletArguments)
        configuration.settings.nodePorts = network.nodePorts
        configuration.port = try kubeletPort(
            configuration.settings, runtime.host,
            podRange: joined == nil ? network.clusterRange : nil)
        let certificates = NodeCertificateMetrics(
            client: tls.certificate, clientFailures: membership?.renewalFailures)
        configuration.port = configuration.port.map(certificates.observing)
        configuration.metrics = certificates
        let shared = AgentSettings(hostFiles, joined, flags: kubernetes, isSupervised: link != nil)
        configuration.volumeTrashSeconds = shared.initialTrashSeconds
        configuration.gate = GateCaller(store)
        configuration.log = log
        let agent = try NodeAgent(configuration, store: store, runtime: runtime)
        await membership?.whenRemoved { await agent.leaveCluster() }
        probes.begin(agent.setCondition)
        let health = HealthClient(servers, tls: tls, sharing: channel)
        let copier = VolumeCopier(directory, node: node, runtime: runtime, store: store) {
            agent.currentPods
        }
        let stager = VolumeStager(directory, node: node)
        let handler = VolumeTransfer.Sender(
            copier,
            next: stager.handler(
                trash: agent.trash, before: CloneGuard.Answer(joined, next: agent.tunnelHandler)))
        let hasEndedPods: Bool = await withTaskGroup(of: Void.self) { tasks in
            tasks.addTask { await copier.recover() }
            tasks.addTask { await stager.run() }
            tasks.addTask { await agent.run() }
            tasks.addTask { await ProcessProgress.count([group]) }
            tasks.addTask { await followRecoveries(of: runtime) }
            tasks.addTask { await reportHealth(probes, health, of: agent) }
            tasks.addTask {
                await shared.follow(store, log: log, setTrash: agent.setVolumeTrash)
            }
            tasks.addTask { await membership?.run { await channel.currentConnection() != nil } }
            tasks.addTask {
                let tunnels = TunnelKeeper(node: node, store: store, tls: tls, group: group)
                await servers.runForEach(following: channel) { server in
                    await route.run(for: server) { await serve($0, tunnels, tls, handler) }
                }
            }
            tasks.addTask { await reportWhenReady(store, runtime) }
            if runtime is CRIRuntime { tasks.addTask { await rotateContainerdLog(runtime.host) } }
            if joined != nil { tasks.addTask { if await agent.delayShutdown() { stop.raise() } } }
            await stop.wait()
            let endsPods: Bool = reason() == .signal && joined == nil
            if endsPods { await stopPods(of: agent, hurry: hurry) }
            if reason() == .signal, joined != nil { await agent.stopPodsIfHostShutsDown() }
            tasks.cancelAll()
            return endsPods
        }
        await route.close()
        // The next agent adopts containerd.
        if outlivesAgent, reason() == .supervisorGone, runtime is CRIRuntime { return }
        await runtime.shutdown()
        if hasEndedPods { lock.remove() }
        channel.close()
        try? await group.shutdownGracefully()
    }

    /// The part of the agent's configuration that follows from the host and its network.
    private func hostConfiguration(
        _ network: NetworkSettings, _ joined: HostSettings?, _ probes: HostProbes
    ) -> NodeAgent.Configuration {
        var configuration = NodeAgent.Configuration(
            nodeName: node, directory: directory.nodePath(node), hiddenPaths: [directory.path])
        configuration.annotations = { HostReleases.annotations }
        if let joined {
            configuration.externalAddresses = joined.externalAddresses
            configuration.kubeletRoot = "/var/lib/kubelet"
            configuration.logRoot = "/var/log"
            configuration.annotations = { [pods = network.clusterRanges] in
                PodNetworkSwitch.annotations(of: joined, isDualStack: pods.count > 1)
                    .merging(Link.nodeAnnotations(outside: pods)) { $1 }
                    .merging(HostReleases.annotations) { $1 }.merging(probes.annotations) { $1 }
            }
        }
        configuration.extraMounts = mounts.map {
            HostPathAlias($0.containerPath, forMounted: $0.hostPath, isReadOnly: $0.isReadOnly)
        }
        configuration.clusterDomain = network.domain
        configuration.clusterDNS = network.nameserver(kubernetes)
        configuration.servedPorts = network.servedPorts(layout, joined, kubernetes)
        configuration.awaitsPolicies = policyRequirement()
        return configuration
    }

    /// Ends the node's pods and detaches their mounts, while no agent runs.
    package func stopPods() async throws {
        let joined: HostSettings? = try hostFiles.joined
        let runtime: any ContainerRuntime = try await makeRuntime(
            MultiThreadedEventLoopGroup.singleton)
        await runtime.stopEverything(graceMilliseconds: 2_000)
        let own: String = directory.nodePath(node)
        let root: String = joined == nil ? own + "/kubelet" : "/var/lib/kubelet"
        try await onThread { try NodeAgent.dropMounts(directory: own, kubeletRoot: root) }
        await runtime.shutdown()
        lock.remove()
    }

    private var lock: AgentLock { AgentLock(nodeDirectory: directory.nodePath(node)) }

    /// A full disk must not keep the agent from starting.
    private func takeLock() {
        do { _ = try lock.take() } catch { log.warning("\(error)") }
    }

    private func stopPods(of agent: NodeAgent, hurry: StopLatch) async {
        if !hurry.isRaised {
            await hurry.run {
                await agent.drainPods()
                hurry.raise()
            }
        }
        await agent.stopPods()
    }

    /// For a host that learns of its removal while it asks for the certificates to start with.
    private func leaveWithoutAgent() async {
        let own: String = directory.nodePath(node)
        do { try await onThread { try NodeAgent.forgetPods(directory: own) } } catch {
            log.warning("cannot forget the saved pods: \(error)")
        }
        do {
            try await abandonable(after: .seconds(60)) { try await stopPods() }
        } catch {
            log.warning("cannot stop the pods: \(error); run `martlet reset`")
        }
    }

    private func makeRuntime(
        _ group: any EventLoopGroup, clusterRange: IPNetwork? = nil, outlivesAgent: Bool = false
    ) async throws -> any ContainerRuntime {
        let (joined, ranges) = (try hostFiles.joined, try hostFiles.network)
        let podRange: IPNetwork? = joined?.identity.podCIDR ?? ranges.podRange(ofNode: node)
        let network: NodeNetwork = try await onThread { [node] in
            ranges.nodeNetwork(ofNode: node, joined)
        }
        let settings: RuntimeSettings = try hostFiles.runtime
        guard settings.kind == .process else {
            let backend: CRIRuntime.Backend =
                settings.kind == .cri
                ? .socket(path: settings.socketPath, cniFolder: settings.cniFolder)
                : .containerd(
                    mirrors: settings.mirrors, registries: settings.registries,
                    outlivesAgent: outlivesAgent)
            return try await CRIRuntime(
                backend, directory: directory.nodePath(node), nodeName: node,
                clusterID: try runtimeID,
                podRange: podRange, node: network, clusterRange: clusterRange,
                cache: joined == nil && settings.kind == .containerd ? await imageCache() : nil,
                logLimits: try NodeSettings(arguments: kubernetes.kubeletArguments).containerLogs,
                group: group, log: log)
        }
        var configuration = ProcessRuntime.Configuration(
            directory: directory.nodePath(node), nodeName: node,
            clusterID: try runtimeID,
            shimPath: try ShimProgram.path(),
            hiddenPaths: [directory.path])
        configuration.podRange = podRange
        configuration.node = network
        return try await ProcessRuntime(configuration, group: group)
    }

    private func checkHost(for runtime: any ContainerRuntime) async {
        for text in await (runtime as? CRIRuntime)?.checkHost() ?? [] {
            link?.send(.notice("warning: " + text))
        }
    }

    private var runtimeID: String {
        get throws { try RuntimeIdentity.of(node, in: directory, layout) }
    }

    /// A full disk must not keep the agent from starting. A recovery records the id as well.
    private func keepRuntimeID() {
        do {
            try Files.makeDirectories(directory.nodePath(node))
            try RuntimeIdentity.keep(node, in: directory, layout)
        } catch {
            log.warning("\(error)")
        }
    }

    /// Whether a container waits for the network process. An agent that was started by hand does
    /// not wait for one that has never run in its directory.
    private func policyRequirement() -> @Sendable () -> Bool {
        guard NetworkSettings.isPrivileged, kubernetes.isEnabled(.networkPolicy) else {
            return { false }
        }
        guard link == nil else { return { true } }
        let lock: String = NetworkProcess.lockPath(in: directory)
        if !Files.exists(lock) {
            log.warning("Services, DNS and NetworkPolicies are off until `martlet network` runs")
        }
        return { Files.exists(lock) }
    }

    /// A node of `martlet up`, which has a `podRange`, takes a free port on its own address and
    /// serves only this host and that range.
    private func kubeletPort(_ settings: NodeSettings, _ host: RuntimeHost, podRange: IPNetwork?)
        throws(HostError) -> KubeletPort?
    {
        guard settings.port != 0 else { return nil }
        var own: TLSCertificate?
        if let certificate = settings.certificateFile, let key = settings.keyFile {
            own = try CertificateFiles.shown(certificate: certificate, key: key)
        }
        let external = try hostFiles.joined?.externalAddresses.map(\.description) ?? []
        let certificate = KubeletCertificate(
            directory, names: [node, host.address] + external, own: own)
        return KubeletPort(
            address: settings.address ?? (podRange == nil ? "0.0.0.0" : host.address),
            number: settings.port ?? (podRange == nil ? NetworkSettings.kubeletPort : 0),
            callers: settings.address == nil ? podRange.map { [$0] } : nil
        ) { try certificate.options() }
    }

    /// What the node waits for, and what its operator can do about it.
    private func advice(_ problem: String, _ host: RuntimeHost) -> String {
        let settings: RuntimeSettings? = try? hostFiles.runtime
        guard problem.hasPrefix("NetworkReady"), settings?.kind == .cri else {
            return "for its runtime: \(problem)"
        }
        if let folder = settings?.cniFolder {
            return "for its runtime to read the CNI configuration in \(folder) and find its"
                + " plugins; `martlet check --container-runtime-endpoint` says what is missing"
        }
        return "for its runtime: \(problem); give it a CNI configuration with the range"
            + " \(host.podRange), or start again with --write-cni-config /etc/cni/net.d"
    }

    private func rotateContainerdLog(_ host: RuntimeHost) async {
        guard let id = try? runtimeID else { return }
        let path: String = ContainerdFiles(nodeDirectory: directory.nodePath(node), clusterID: id)
            .log
        repeat {
            try? await host.blocking { LogRotation().rotateIfFull(path) }
        } while await Pulse.deadlines.nextBeat(ofMilliseconds: LogRotation.intervalMilliseconds)
    }

    private func clientTLS() throws(HostError) -> TLSClientOptions {
        var tls: TLSClientOptions = try directory.nodeTLS(directory.isJoinedHost ? "node" : node)
        tls.isFromNode = true
        return tls
    }

    /// Serves one server's requests until the task is cancelled.
    private func serve(
        _ server: GRPCChannel.Endpoint, _ tunnels: TunnelKeeper, _ tls: TLSClientOptions,
        _ handler: any HTTPHandler
    ) async {
        await tunnels.serve(server, handler: handler) { [directory, node] in
            guard directory.isJoinedHost else { return }
            await RestoredVolumes.fetch(into: directory, node: node, from: server, tls: tls)
        }
    }

    private func reportWhenReady(_ store: RemoteStore, _ runtime: any ContainerRuntime) async {
        var told: String?
        var pause: Int = 0
        let key = ResourceKind.node.key(namespace: "", name: node)
        while !Task.isCancelled {
            let problem: String? = runtime.problem
            if let problem, problem != told {
                link?.send(.waiting(advice(problem, runtime.host)))
                if (runtime as? CRIRuntime)?.startsNoSandbox == true { link?.send(.noSandbox) }
            }
            told = problem
            if problem == nil,
                let found = try? await store.record(key),
                let object = try? Object.decode(found), Eligibility.isReady(object)
            {
                link?.send(.ready)
                return
            }
            pause = min(pause + 2, 50)
            try? await Task.sleep(for: .milliseconds(pause))
        }
    }

    package init(
        hostFiles: StoredHost, node: String, link: SupervisorLink? = nil,
        kubernetes: KubernetesOptions = KubernetesOptions(), mounts: [NodeMount] = []
    ) throws {
        self.hostFiles = hostFiles
        layout = try hostFiles.layout
        self.node = node
        self.link = link
        self.kubernetes = kubernetes
        self.mounts = mounts.filter { $0.node == node }
    }
}
