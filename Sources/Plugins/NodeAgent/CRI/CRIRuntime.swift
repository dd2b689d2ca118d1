import AgentCore
package import Basics
import CMartlet
import CRIClient
import Host
package import Logging
package import NIOCore
import NIOPosix
public import PluginParameters
public import PodRuntime
package import Resources

/// Runs containers from images through CRI v1.
///
/// The agent names a sandbox by its pod's uid. The runtime holds the durable state, labelled with
/// this node; the copy here answers the agent's reads and is refreshed by `monitor`.
public final class CRIRuntime: ContainerRuntime {
    public enum Backend: Sendable {
        /// A containerd that this runtime starts and supervises. One that `outlivesAgent` ends only
        /// with `shutdown`, and the next such runtime adopts it. `registries` is the path of a
        /// file in the format of k3s.
        case containerd(
            mirrors: [RegistryMirror], registries: String? = nil, outlivesAgent: Bool = false)
        /// Somebody else's runtime. Its CNI configuration is written to `cniFolder`, if given.
        case socket(path: String, cniFolder: String? = nil)
    }

    struct Sandbox: Sendable {
        var runtimeID: String
        var attempt: UInt32
        var pod: PodSandbox
        var tally: OOMTally
    }

    struct State: Sendable {
        /// Each pod's latest sandbox, by uid.
        var sandboxes: [String: Sandbox] = [:]
        var containers: [String: RuntimeContainer] = [:]
        var processes: [String: ContainerProcess] = [:]
        var imageDirectory: String?
        var sandboxesStarting: Int = 0
        var isStopping: Bool = false
        var hasStoppedEverything: Bool = false
        var problem: String?
        var trialProblem: String?
        /// The handler for pods that name none. If it is empty, the runtime chooses.
        var defaultHandler: String = ""
        /// Whether the sandbox of a trial that succeeded is still to be removed.
        var hasLeftTrial: Bool = false
        /// What sandboxes need, and the agent cannot restore.
        var loss: String?
        /// Whether a pod's sandbox has failed since the last trial.
        var hasSandboxFailed: Bool = false
        var startWarnings: [(reason: String, message: String)] = []
        var features: RuntimeFeatures = RuntimeFeatures()
        var handler: @Sendable (RuntimeEvent) -> Void = { _ in }
    }

    public let version: String
    public let host: RuntimeHost
    public let images: ImageStore?
    let client: CRIClient
    let relistTimes = Histogram(Histogram.doubling(from: 0.005, count: 12))
    let relistIntervals = Histogram(Histogram.doubling(from: 0.005, count: 14))
    let execs: ExecReaper = ExecReaper()
    let mapping: CRIMapping
    let logLimits: LogLimits
    let state: Watched<State>
    let log: Logger
    let network: PodNetwork
    let hostPorts: HostPortKeeper
    let networkFile: NetworkFile?
    /// This is nil where the CNI configuration is the user's.
    let heldAddresses: HeldAddresses?
    /// False where the user's CNI plugins may choose any addresses.
    let expectsOwnRange: Bool
    /// The pod range of the whole cluster, if the pods' addresses are to be checked against it.
    let clusterRange: IPNetwork?
    let daemon: Containerd?
    /// Watches `daemon` from its first start until `shutdown`.
    private let watchdog: Task<Void, Never>?

    /// Connects to the runtime and adopts what an earlier agent with the same `clusterID` and
    /// `nodeName` left in it. The id must therefore outlast a recovery of the store.
    package init(
        _ backend: Backend, directory: String, nodeName: String, clusterID: String,
        podRange: IPNetwork?, node: NodeNetwork = NodeNetwork(), clusterRange: IPNetwork? = nil,
        cache: CachedPulls? = nil, logLimits: LogLimits = LogLimits(), group: any EventLoopGroup,
        log: Logger
    ) async throws {
        self.logLimits = logLimits
        try Files.makeDirectories(directory)
        let network = try PodNetwork(
            clusterID: clusterID, nodeName: nodeName, range: podRange, isIsolated: true, node: node)
        let state = Watched(State())
        let address: UInt32
        var registries: RegistryFiles?
        var building: Task<String, any Error>?
        var watching: Task<Void, Never>?
        var hasStarted: Bool = false
        defer { if !hasStarted { watching?.cancel() } }
        switch backend {
        case .containerd(let mirrors, let file, let outlivesAgent):
            let files = ContainerdFiles(nodeDirectory: directory, clusterID: clusterID)
            registries = RegistryFiles(flags: mirrors, file: file, folder: files.hosts)
            let daemon: Containerd = try await onThread { [registries] in
                // A file that has gone bad fails the pulls, but not the pods that need none.
                do { _ = try registries?.refresh() } catch { log.warning("\(error)") }
                return try Containerd(files, network: network, outlivesAgent: outlivesAgent)
            }
            if daemon.driver == .cgroupfs { EnclosingCgroup().delegate() }
            // A new node builds its images while containerd starts.
            if !Files.exists(files.root + "/data") { building = Self.buildImages(files) }
            @Sendable func warn(_ reason: String, _ text: String) {
                log.warning(text)
                state.value.handler(.warning(reason: reason, message: text))
            }
            client = CRIClient(socketPath: files.socket, group: group)
            let watchdog = ContainerdWatchdog(daemon: daemon, client: client, log: log) {
                warn("ContainerRuntimeStalled", $0)
            }
            watching = Task { await watchdog.run() }
            try await daemon.start { warn("ContainerRuntimeRestarted", $0) }
            self.daemon = daemon
            networkFile = nil
            address = node.address?.v4 ?? network.gateway
        case .socket(let path, let cniFolder):
            daemon = nil
            networkFile = cniFolder.map { NetworkFile(folder: $0, network: network) }
            client = CRIClient(socketPath: path, group: group)
            address = node.address?.v4 ?? martlet_net_host_address()
        }
        watchdog = watching
        version = try await Self.version(of: client, runBy: daemon)
        images = ImageStore(
            client, snapshotter: daemon?.files.snapshotter, registries: registries, cache: cache)
        host = RuntimeHost(
            isolation: .containers, podRange: network.range, address: PodNetwork.text(address),
            group: group, directory: Files.resolved(directory) ?? directory, hiddenPaths: [],
            pool: NIOThreadPool(numberOfThreads: 4), ipv6: network.ipv6)
        let facts = HostFacts.read(directory: directory)
        hostPorts = HostPortKeeper(network, ownsRuntime: daemon != nil)
        expectsOwnRange = node.cni == nil
        let records: AddressFolder? =
            networkFile == nil
            ? daemon?.addresses : AddressFolder("\(NetworkFile.addressFolder)/\(network.bridge)")
        heldAddresses = (node.cni == nil ? records : nil).map { HeldAddresses(folder: $0) }
        self.clusterRange = clusterRange
        let cgroups = PodCgroups(
            name: "martlet-\(clusterID)-\(nodeName)", isPrivate: daemon != nil,
            usesSystemd: daemon == nil ? try await client.usesSystemd() : daemon?.driver == .systemd
        )
        do { try await onThread { try cgroups.create(processors: facts.processors) } } catch {
            log.warning("cannot prepare the node's cgroup: \(error)")
        }
        mapping = CRIMapping(
            owner: "\(clusterID)-\(nodeName)", nodeDirectory: host.directory,
            cgroups: cgroups, memoryBytes: facts.memoryBytes,
            memoryControls: MemoryControls(root: Cgroup.mountPoint))
        self.network = network
        self.state = state
        self.log = log
        host.pool.start()
        do { try await prepare(building) } catch {
            await daemon?.recover(from: "\(error)")
            throw error
        }
        hasStarted = true
    }

    /// Drop-in files under which containerd does not serve CRI are refused.
    private static func version(of client: CRIClient, runBy daemon: Containerd?) async throws
        -> String
    {
        do { return try await version(of: client) } catch {
            guard let daemon, daemon.isOnTrial else { throw error }
            try await daemon.concludeTrial(failure: "containerd does not answer: \(error)")
            return try await version(of: client)
        }
    }

    static func version(of client: CRIClient) async throws(CRIError) -> String {
        let end: MonotonicTime = MonotonicTime.now().advanced(milliseconds: 30_000)
        while true {
            do throws(CRIError) {
                let response: CRIVersionResponse = try await client.version()
                return "\(response.runtimeName)://\(response.runtimeVersion)"
            } catch {
                guard error.cause == .unavailable, MonotonicTime.now() < end, !Task.isCancelled
                else { throw error }
                try? await Task.sleep(for: .milliseconds(10))
            }
        }
    }

    private func prepare(_ building: Task<String, any Error>?) async throws {
        try await adopt()
        if let networkFile {
            if network.hasMoved { await stopPods(graceMilliseconds: 1_000) }
            let hadNetwork: Bool = try await readStatus().problem("NetworkReady") == nil
            let isNew: Bool = try networkFile.write()
            try network.makeBridge()
            // cri-dockerd reads the folder every five seconds, and does not say what it found.
            if isDocker, hadNetwork, isNew { try await Task.sleep(for: .milliseconds(5_500)) }
        }
        let status: CRIRuntimeStatus = try await readStatus()
        state.update {
            $0.problem = status.problem("RuntimeReady") ?? status.problem("NetworkReady")
        }
        let imageDirectory: String? = try? await client.imageDirectory()
        state.update { $0.imageDirectory = imageDirectory }
        guard let daemon, let images else {
            let ranges: [String] = network.ranges.map(\.description)
            return try await client.setPodRange(ranges.joined(separator: ","))
        }
        await removeTrials()
        if network.hasMoved { await stopPods(graceMilliseconds: 1_000) }
        try network.makeBridge()
        let present: [RuntimeImage] = try await images.list()
        let files: ContainerdFiles = daemon.files
        if try await onThread({ BuiltInImages.areUsable(among: present, in: files) }) { return }
        try await importBuiltInImages(building)
    }

    private func adopt() async throws {
        let all: [CRIPodSandbox] = try await client.sandboxes(labels: [:])
        let known = Set(all.map(\.id))
        let dead = Set(all.filter { $0.state != .sandboxReady }.map(\.id))
        let plugin: NetworkPlugin? = daemon.map { NetworkPlugin(network, addresses: $0.addresses) }
        do {
            try await onThread {
                try plugin?.removeAll(except: known)
                try Attachments.removeTorn(of: dead)
            }
        } catch {
            log.warning("cannot check the CNI records of ended sandboxes: \(error)")
        }
        let found: [CRIPodSandbox] = try await client.sandboxes(labels: mapping.selector())
        for sandbox in found.sorted(by: { $0.metadata.attempt < $1.metadata.attempt }) {
            _ = try await remember(
                sandbox.id, sandbox.metadata, isReady: sandbox.state == .sandboxReady)
        }
        for container in try await client.containers(labels: mapping.selector()) {
            // With Docker, a container can outlive its sandbox.
            let metadata: CRIPodSandboxMetadata = CRIMapping.sandboxMetadata(of: container)
            if !metadata.uid.isEmpty, state.value.sandboxes[metadata.uid] == nil {
                _ = try await remember(container.podSandboxID, metadata, isReady: false)
            }
            try await refresh(container.id)
        }
    }

    var isDocker: Bool { version.hasPrefix("docker:") }

    public var problem: String? {
        state.value.loss ?? state.value.problem ?? state.value.trialProblem
    }

    public func setEventHandler(_ handler: @escaping @Sendable (RuntimeEvent) -> Void) {
        state.update { $0.handler = handler }
    }

    public func logPath(sandbox: String, container: String, attempt: Int) -> String {
        host.pod(sandbox).logPath(container: container, attempt: attempt)
    }

    public func volumeDirectory(sandbox: String) -> String { host.pod(sandbox).volumes }

    public func stopEverything(graceMilliseconds: UInt64) async {
        state.update { $0.isStopping = true }
        await removeLeftTrial()
        await state.wait { $0.sandboxesStarting == 0 }
        await stopPods(graceMilliseconds: graceMilliseconds)
        networkFile?.remove()
        state.update { $0.hasStoppedEverything = true }
    }

    private func stopPods(graceMilliseconds: UInt64) async {
        await withDiscardingTaskGroup { group in
            for container in state.value.containers.values where !container.hasEnded {
                let directory: PodDirectory = host.pod(container.sandbox)
                group.addTask {
                    try? await self.host.blocking { try directory.markStopped(container) }
                    await self.stopContainer(container.id, graceMilliseconds: graceMilliseconds)
                }
            }
        }
        await withDiscardingTaskGroup { group in
            for uid in state.value.sandboxes.keys {
                group.addTask {
                    await self.stopPodSandbox(uid)
                    try? await self.host.removeFiles(of: uid) { try $0.unmountVolumes() }
                }
            }
        }
        if daemon != nil || networkFile != nil { network.removeBridge() }
        do { try await hostPorts.removeLeftovers() } catch { log.warning("\(error)") }
    }

    public func shutdown() async {
        watchdog?.cancel()
        try? await onThread { [execs] in execs.killReaders() }
        _ = await interruptible {
            await self.recordImages()
        } by: {
            try? await Task.sleep(for: .seconds(1))
        }
        client.close()
        await daemon?.stop()
        if state.value.hasStoppedEverything {
            try? await onThread { [daemon, mapping] in
                daemon?.removeState()
                mapping.cgroups.removeAll()
            }
        }
        try? await host.pool.shutdownGracefully()
    }

    /// Repeats a clean-up step until it succeeds: the agent must not forget what still runs.
    func retryUntilDone(_ step: String, _ body: () async throws -> Void) async {
        var pause: UInt64 = 100
        while !Task.isCancelled {
            do {
                return try await body()
            } catch {
                if Task.isCancelled { return }
                let message: String = "\(step): \(error)"
                log.warning(message)
                state.value.handler(.warning(reason: "FailedKillPod", message: message))
                try? await Task.sleep(for: .milliseconds(pause))
                pause = min(pause * 2, 10_000)
            }
        }
    }
}
