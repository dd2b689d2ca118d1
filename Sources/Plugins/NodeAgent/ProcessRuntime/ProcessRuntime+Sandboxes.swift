public import AgentCore
import Basics
import CMartlet
import Glibc
import Host
public import PodRuntime

extension ProcessRuntime {
    /// Finds what an earlier agent left and connects to the shims that still live.
    func adopt() async throws(RuntimeError) {
        do throws(FileError) {
            for id in try Files.directories(in: configuration.directory + "/pods") {
                try await adopt(id)
            }
        } catch {
            throw RuntimeError("RuntimeNotReady", "cannot take over the node's pods: \(error)")
        }
        state.withLock { state in
            let live = state.sandboxes.values.filter { $0.sandbox.isReady }
                .compactMap { PodNetwork.parse($0.sandbox.ip) }
            state.network.removeLeftovers(keeping: live)
        }
    }

    private func adopt(_ id: String) async throws(FileError) {
        let directory: PodDirectory = directory(id)
        guard let (saved, usesHostNetwork) = try directory.load() else {
            // The sandbox is made anew. The volumes go only when the pod is known to be gone.
            for name in ["shim.sock", "containers"] {
                try? await host.blocking { Files.remove(directory.path + "/" + name) }
            }
            return
        }
        let pid: Int32 = try directory.shimPID() ?? 0
        let isUnfinished: Bool = try Files.isPresent(directory.startMarker)
        state.withLock {
            $0.sandboxes[id] = Sandbox(
                sandbox: saved, directory: directory, usesHostNetwork: usesHostNetwork, shimPID: pid
            )
        }
        var connection = await connect(id, directory)
        if let unfinished = connection, isUnfinished {
            state.withLock { $0.sandboxes[id]?.isStopping = true }
            unfinished.send("quit")
            await unfinished.waitForClose()
            connection = nil
        }
        if connection == nil, !martlet_process_exists(pid) {
            Files.remove(directory.path + "/shim.sock")
        }
        let containers: [RuntimeContainer] = try directory.containers(isAlive: connection != nil)
        state.withLock {
            $0.sandboxes[id]?.connection = connection
            $0.sandboxes[id]?.sandbox.isReady = connection != nil
            $0.sandboxes[id]?.containers = containers
            if let address = PodNetwork.parse(saved.ip) {
                $0.network.claim(address, for: id, isRunning: connection != nil)
            }
        }
    }

    public func runPodSandbox(
        _ configuration: SandboxConfiguration
    ) async throws(RuntimeError) -> PodSandbox {
        let id = configuration.uid
        if let present = state.withLock({ $0.sandboxes[id]?.sandbox }), present.isReady {
            return present
        }
        let address = try address(for: configuration)
        let second: IPAddress? = state.withLock { $0.network.ipv6Address(matching: address) }
        let sandbox = PodSandbox(
            id: id, namespace: configuration.namespace, name: configuration.name,
            ip: PodNetwork.text(address), ipv6: second?.description ?? "", isReady: true)
        let directory = directory(id)
        do throws(RuntimeError) {
            let pid = try await blocking {
                let started = self.startShim(configuration, sandbox, directory)
                if case .success = started { Files.remove(directory.startMarker) }
                return started
            }
            state.withLock {
                var entry = Sandbox(
                    sandbox: sandbox, directory: directory,
                    usesHostNetwork: configuration.usesHostNetwork)
                entry.containers = $0.sandboxes[id]?.containers ?? []
                entry.shimPID = pid
                $0.sandboxes[id] = entry
            }
            guard let connection = await connect(id, directory) else {
                throw RuntimeError("CreatePodSandboxError", "the pod's shim does not answer")
            }
            state.withLock { $0.sandboxes[id]?.connection = connection }
        } catch {
            state.withLock { $0.network.release(address, of: id) }
            state.withLock { $0.sandboxes[id]?.sandbox.isReady = false }
            throw error
        }
        return sandbox
    }

    private func address(for configuration: SandboxConfiguration) throws(RuntimeError) -> UInt32 {
        // Without isolation a pod of the host's network still gets an address to bind to.
        if configuration.usesHostNetwork, isIsolated {
            return state.withLock { $0.network.gateway }
        }
        let found: UInt32? = state.withLock { state in
            let before = state.sandboxes[configuration.uid]
                .flatMap { PodNetwork.parse($0.sandbox.ip) }
            return state.network.allocate(for: configuration.uid, previous: before)
        }
        guard let address = found else {
            throw RuntimeError("CreatePodSandboxError", "no pod address is free on this node")
        }
        return address
    }

    private func startShim(
        _ pod: SandboxConfiguration, _ sandbox: PodSandbox, _ directory: PodDirectory
    ) -> Result<Int32, RuntimeError> {
        let hasNetwork = isIsolated && !pod.usesHostNetwork
        do {
            try directory.make()
            try Files.write([], to: directory.startMarker)
            // What an earlier shim ran must not count as running under the new one.
            for container in try directory.containers(isAlive: false) where container.state == .lost
            {
                try directory.markStopped(container)
            }
            // The agent fills it once it has the address.
            try Files.write([], to: directory.hosts, mode: 0o644)
            try directory.save(sandbox, usesHostNetwork: pod.usesHostNetwork)
        } catch {
            return .failure(RuntimeError("CreatePodSandboxError", error.description))
        }
        let path = configuration.shimPath
        let code: Int32
        do {
            code = try run(path, hasNetwork ? ["--network", directory.path] : [directory.path])
        } catch {
            return .failure(RuntimeError("CreatePodSandboxError", "\(error)"))
        }
        guard code == 0, let pid = try? directory.shimPID() else {
            let log = (try? Files.readTextIfPresent(directory.path + "/shim.log")) ?? ""
            return .failure(
                RuntimeError(
                    "CreatePodSandboxError", "\(path) ended with \(code) \(log.suffix(300))"))
        }
        guard hasNetwork, let address = PodNetwork.parse(sandbox.ip) else { return .success(pid) }
        let network: PodNetwork = state.withLock { $0.network }
        do {
            try network.attach(pid, address: address)
            let link: PodNetwork.PodLink = .named(network.linkName(address), pid: pid)
            try network.disableUnusedIPv6(of: link)
            try network.confine(link, of: pod)
        } catch {
            Files.remove(directory.path + "/shim.sock")
            let cause: String = (error as? RuntimeError)?.message ?? "\(error)"
            return .failure(RuntimeError("CreatePodSandboxError", "the pod's network: \(cause)"))
        }
        return .success(pid)
    }

    /// The shim leaves a daemon behind, which keeps the streams that it gets here.
    private func run(_ path: String, _ arguments: [String]) throws -> Int32 {
        let null: Int32 = unsafe open("/dev/null", O_RDWR | O_CLOEXEC)
        guard null >= 0 else { throw Files.failure("cannot open", "/dev/null") }
        defer { close(null) }
        return try HostProgram.runBlocking(path, arguments, on: null)
    }

    public func stopPodSandbox(_ id: String) async {
        let (connection, sandbox) = state.withLock { state in
            state.sandboxes[id]?.isStopping = true
            return (state.sandboxes[id]?.connection, state.sandboxes[id])
        }
        guard let sandbox else { return }
        if let connection {
            connection.send("quit")
            await connection.waitForClose()
        }
        guard let address = PodNetwork.parse(sandbox.sandbox.ip) else { return }
        let link = state.withLock { state in
            state.network.release(address, of: id)
            return state.network.isIsolated ? state.network.linkName(address) : nil
        }
        guard let link, !sandbox.usesHostNetwork, sandbox.sandbox.isReady else { return }
        _ = try? await blocking { () -> Result<Void, RuntimeError> in
            unsafe martlet_net_delete(link)
            return .success(())
        }
    }

    public func removePodSandbox(_ id: String) async {
        let directory = directory(id)
        try? await host.removeFiles(of: id) { _ in try directory.remove() }
        state.withLock { _ = $0.sandboxes.removeValue(forKey: id) }
    }

    public func listPodSandboxes() async -> [PodSandbox] {
        state.withLock { $0.sandboxes.values.map(\.sandbox) }.sorted { $0.id < $1.id }
    }

    /// Ends all pods as for a reboot: what runs now counts as lost, not as ended by itself.
    public func stopEverything(graceMilliseconds: UInt64) async {
        let sandboxes = state.withLock { $0.sandboxes }
        await withTaskGroup(of: Void.self) { group in
            for (id, sandbox) in sandboxes where sandbox.connection != nil {
                group.addTask {
                    for container in sandbox.containers where container.state == .running {
                        try? await self.host.blocking {
                            try sandbox.directory.markStopped(container)
                        }
                    }
                    await withTaskGroup(of: Void.self) { inner in
                        for container in sandbox.containers where container.state == .running {
                            inner.addTask {
                                await self.stopContainer(
                                    container.id, graceMilliseconds: graceMilliseconds)
                            }
                        }
                    }
                    await self.stopPodSandbox(id)
                    try? await self.host.blocking { try sandbox.directory.unmountVolumes() }
                }
            }
        }
        await removeNetwork()
    }

    /// Takes the node's network away when no pod is left; for a stop of the whole cluster.
    public func removeNetwork() async {
        let network = state.withLock { $0.network }
        _ = try? await blocking { () -> Result<Void, RuntimeError> in
            network.removeLeftovers(keeping: [])
            network.removeBridge()
            return .success(())
        }
    }
}
