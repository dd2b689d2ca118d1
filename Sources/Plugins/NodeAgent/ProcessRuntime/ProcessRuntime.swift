public import AgentCore
public import Basics
import CMartlet
import Host
public import NIOCore
import NIOPosix
public import PluginParameters
public import PodRuntime

/// Runs containers as process trees of this host, out of its own file system: images are recorded
/// and nothing is pulled. One `martlet-shim` process per pod holds them and outlives the agent.
public final class ProcessRuntime: ContainerRuntime {
    public struct Configuration: Sendable {
        /// The node's directory; pods stand under `pods/`.
        public var directory: String
        public var nodeName: String
        public var clusterID: String
        /// The `martlet-shim` executable.
        public var shimPath: String
        /// Directories that no container may see, the cluster's DATA-DIR among them.
        public var hiddenPaths: [String]
        /// Namespaces and mounts of their own for pods; nil asks whether the process may.
        public var isIsolated: Bool?
        /// The Node's `spec.podCIDR`. Nil derives a range from the cluster's id.
        public var podRange: IPNetwork?
        public var node: NodeNetwork = NodeNetwork()

        public init(
            directory: String, nodeName: String, clusterID: String, shimPath: String,
            hiddenPaths: [String], isIsolated: Bool? = nil
        ) {
            self.directory = directory
            self.nodeName = nodeName
            self.clusterID = clusterID
            self.shimPath = shimPath
            self.hiddenPaths = hiddenPaths
            self.isIsolated = isIsolated
        }
    }

    struct Sandbox {
        var sandbox: PodSandbox
        var directory: PodDirectory
        var usesHostNetwork: Bool
        var connection: ShimConnection?
        var shimPID: Int32 = 0
        var isStopping = false
        /// For the shim's `start` request, by container name.
        var inputFlags: [String: String] = [:]
        var containers: [RuntimeContainer] = []
    }

    struct State {
        var network: PodNetwork
        var sandboxes: [String: Sandbox] = [:]
        var nextExec = 0
        var nextWaiter = 0
        /// By container and then by waiter.
        var exitWaiters: [String: [Int: CheckedContinuation<Void, Never>]] = [:]
        var handler: @Sendable (RuntimeEvent) -> Void = { _ in }
    }

    let configuration: Configuration
    public let isIsolated: Bool
    let group: any EventLoopGroup
    /// Blocking work: files, forks, netlink. Four at a time bounds what a burst of pods costs.
    let pool = NIOThreadPool(numberOfThreads: 4)
    let state: Locked<State>

    public let version: String = "martlet://" + MartletVersion.own
    public let host: RuntimeHost
    public let images: ImageStore? = nil
    public let problem: String? = nil
    public let features: RuntimeFeatures = RuntimeFeatures()
    public let podWarning: PodEvent? = PodEvent(
        "ImageIgnored",
        "The process runtime ignores the image and runs the host's programs; images need"
            + " --runtime containerd", isWarning: true)

    /// Adopts the pods that an earlier agent left running and removes networks without a pod.
    public init(
        _ configuration: Configuration, group: any EventLoopGroup
    ) async throws(RuntimeError) {
        var configuration = configuration
        isIsolated = configuration.isIsolated ?? martlet_can_isolate()
        configuration.hiddenPaths = configuration.hiddenPaths.map { Files.resolved($0) ?? $0 }
        configuration.directory =
            Files.resolved(configuration.directory) ?? configuration.directory
        self.configuration = configuration
        self.group = group
        martlet_become_subreaper()
        let network = try PodNetwork(
            clusterID: configuration.clusterID, nodeName: configuration.nodeName,
            range: configuration.podRange, isIsolated: isIsolated, node: configuration.node)
        host = RuntimeHost(
            isolation: isIsolated ? .namespaces : .unprivileged, podRange: network.range,
            address: configuration.node.address?.description
                ?? PodNetwork.text(isIsolated ? network.gateway : martlet_net_host_address()),
            group: group, directory: configuration.directory,
            hiddenPaths: configuration.hiddenPaths, pool: pool, ipv6: network.ipv6)
        state = Locked(State(network: network))
        pool.start()
        try await adopt()
        if network.hasMoved {
            await stopEverything(graceMilliseconds: 1_000)
            try await adopt()
        }
        try network.makeBridge()
    }

    /// Keeps the pods connected. The shims report exits and rotate logs by themselves.
    public func monitor() async {
        guard isIsolated else { return }
        await state.withLock { $0.network }.keepConnected(hostPorts: nil) {
            self.linkedPods
        } report: { event in
            self.state.withLock { $0.handler }(event)
        }
    }

    private var linkedPods: [(PodSandbox, PodNetwork.PodLink)] {
        state.withLock { state in
            var pods: [(PodSandbox, PodNetwork.PodLink)] = []
            for one in state.sandboxes.values where one.sandbox.isReady && one.connection != nil {
                guard !one.isStopping, !one.usesHostNetwork,
                    let address = PodNetwork.parse(one.sandbox.ip)
                else { continue }
                pods.append(
                    (one.sandbox, .named(state.network.linkName(address), pid: one.shimPID)))
            }
            return pods
        }
    }

    public func setEventHandler(_ handler: @escaping @Sendable (RuntimeEvent) -> Void) {
        state.withLock { $0.handler = handler }
    }

    /// Ends the runtime's own threads; containers run on.
    public func shutdown() async {
        for connection in state.withLock({ $0.sandboxes.values.compactMap(\.connection) }) {
            connection.close()
        }
        try? await pool.shutdownGracefully()
    }

    /// Runs blocking work on the pool.
    func blocking<Value: Sendable>(
        _ body: @escaping @Sendable () -> Result<Value, RuntimeError>
    ) async throws(RuntimeError) -> Value {
        let result: Result<Value, RuntimeError>
        do {
            result = try await pool.runIfActive { body() }
        } catch {
            throw RuntimeError("RuntimeStopped", "the runtime is being shut down")
        }
        return try result.get()
    }

    func directory(_ sandbox: String) -> PodDirectory {
        PodDirectory(path: configuration.directory + "/pods/" + sandbox)
    }

    public func logPath(sandbox: String, container: String, attempt: Int) -> String {
        directory(sandbox).logPath(container: container, attempt: attempt)
    }

    public func volumeDirectory(sandbox: String) -> String { directory(sandbox).volumes }

    func connection(_ sandbox: String) -> ShimConnection? {
        state.withLock { $0.sandboxes[sandbox]?.connection }
    }

    // MARK: Events of shims

    func connect(_ id: String, _ directory: PodDirectory) async -> ShimConnection? {
        await ShimConnection.connect(
            directory: directory.path, group: group,
            onExit: { [weak self] container, code, time in
                self?.containerExited(id, container, code, time)
            },
            onClose: { [weak self] in self?.shimClosed(id) })
    }

    private func containerExited(_ id: String, _ name: String, _ code: Int32, _ time: String) {
        let directory = directory(id)
        // One small file; the event loop is the runtime's own.
        var container: RuntimeContainer? = try? directory.container(name, isAlive: true)
        if container == nil {
            // The exit must not be lost with a file that cannot be read.
            container = state.withLock { $0.sandboxes[id]?.containers }?.first {
                PodDirectory.containerDirectory(name: $0.name, attempt: $0.attempt) == name
            }
        }
        container?.state = .exited(code: code, finishedAt: time)
        finish(container, sandbox: id, event: container.map(RuntimeEvent.containerExited))
    }

    private func shimClosed(_ id: String) {
        let (wasStopping, lost, pid) = state.withLock {
            state -> (Bool, [RuntimeContainer], Int32) in
            guard var sandbox = state.sandboxes[id] else { return (true, [], 0) }
            sandbox.connection = nil
            sandbox.sandbox.isReady = false
            let running = sandbox.containers.filter { $0.state == .running }
            state.sandboxes[id] = sandbox
            return (sandbox.isStopping, running, sandbox.shimPID)
        }
        for container in lost {
            var container = container
            container.state = .lost
            finish(container, sandbox: id, event: nil)
        }
        // A pool that is shut down runs this on the event loop. The process is about to end then.
        pool.submit { status in if status == .active, pid > 0 { martlet_reap(pid) } }
        if !wasStopping { state.withLock { $0.handler }(.sandboxLost(sandbox: id)) }
    }

    private func finish(_ container: RuntimeContainer?, sandbox: String, event: RuntimeEvent?) {
        guard let container else { return }
        let (waiters, handler) = state.withLock { state in
            if let index = state.sandboxes[sandbox]?.containers
                .firstIndex(where: { $0.id == container.id })
            {
                state.sandboxes[sandbox]?.containers[index] = container
            }
            return (state.exitWaiters.removeValue(forKey: container.id) ?? [:], state.handler)
        }
        for waiter in waiters.values { waiter.resume() }
        if let event { handler(event) }
    }
}
