public import AgentCore
import Basics
import CRIClient
import Glibc
public import PodRuntime
import Resources
import Views

extension CRIRuntime {
    public func runPodSandbox(
        _ configuration: SandboxConfiguration
    ) async throws(RuntimeError) -> PodSandbox {
        let sandbox: PodSandbox = try await startSandbox(withUserNamespace(configuration))
        if !configuration.usesHostNetwork {
            // The CNI plugins do not announce a pod's addresses.
            network.forgetNeighbours([IPAddress(sandbox.ip), IPAddress(sandbox.ipv6)])
            if let id: String = state.value.sandboxes[sandbox.id]?.runtimeID {
                do throws(RuntimeError) {
                    try await host.blocking("CreatePodSandboxError") { [network] in
                        try network.disableUnusedIPv6(of: .ofSandbox(id: id))
                        try network.confine(.ofSandbox(id: id), of: configuration)
                        network.announce(sandbox: id)
                    }
                } catch {
                    // The next attempt finds this sandbox, and ends up here again.
                    state.update { $0.sandboxes[sandbox.id]?.pod.isReady = false }
                    throw error
                }
            }
            try await stopIfUnserved(sandbox, nameservers: configuration.resolver.nameservers)
            warnIfOutsideRange(sandbox)
        }
        try await host.blocking("CreatePodSandboxError") { [mapping] in
            try mapping.cgroups.limit(CoreV1.Pod(configuration.pod))
        }
        return sandbox
    }

    /// Such a pod runs, but the cluster's rules do not know it as one of theirs.
    private func warnIfOutsideRange(_ sandbox: PodSandbox) {
        guard expectsOwnRange, let address = IPAddress(sandbox.ip), !address.isIPv6,
            !host.podRange.contains(address)
        else { return }
        let message: String =
            "the runtime's CNI configuration gives pods addresses outside the node's range "
            + "\(host.podRange), so they cannot reach DNS or the API; use that range, or start "
            + "with --write-cni-config"
        log.warning("\(sandbox.namespace)/\(sandbox.name) has \(address): \(message)")
        state.value.handler(.warning(reason: "PodAddressOutsideRange", message: message))
    }

    private func startSandbox(
        _ configuration: SandboxConfiguration
    ) async throws(RuntimeError) -> PodSandbox {
        state.update { $0.sandboxesStarting += 1 }
        defer { state.update { $0.sandboxesStarting -= 1 } }
        guard !state.value.isStopping else {
            throw RuntimeError("CreatePodSandboxError", "the node is stopping")
        }
        let directory: PodDirectory = host.pod(configuration.uid)
        try await host.blocking("CreatePodSandboxError") { try directory.make() }
        await releaseAddresses()
        let started: PodSandbox
        do throws(CRIError) {
            // An earlier call may have succeeded although its response was lost.
            let earlier: [CRIPodSandbox] = try await earlierSandboxes(of: configuration.uid)
            if let ready = earlier.first(where: { $0.state == .sandboxReady }),
                case let found = try await remember(ready.id, ready.metadata, isReady: true),
                found.isReady
            {
                return found
            }
            try await retire(earlier, of: configuration.uid)
            let attempt: UInt32 = earlier.map { $0.metadata.attempt &+ 1 }.max() ?? 0
            let config: CRIPodSandboxConfig = mapping.sandbox(configuration, attempt: attempt)
            let id: String =
                configuration.handler.isEmpty
                ? try await runSandbox(config, asDefault: state.value.defaultHandler)
                : try await client.runSandbox(config, handler: configuration.handler)
            if !config.portMappings.isEmpty { await hostPorts.open(sandbox: id) }
            started = try await remember(id, config.metadata, isReady: true)
        } catch {
            await releaseAddresses(after: error)
            if error.cause != .unavailable { state.update { $0.hasSandboxFailed = true } }
            throw RuntimeError("CreatePodSandboxError", error.description)
        }
        guard started.isReady else {
            throw RuntimeError("CreatePodSandboxError", "the runtime gave the pod no address")
        }
        return started
    }

    /// Starts a sandbox without a RuntimeClass, and returns its id. Only these get the short
    /// seccomp profile, because the node's trial proves it for no other handler.
    func runSandbox(_ config: CRIPodSandboxConfig, asDefault handler: String) async throws(CRIError)
        -> String
    {
        var config: CRIPodSandboxConfig = config
        if let daemon {
            config.linux.securityContext.seccomp.profileType = .localhost
            config.linux.securityContext.seccomp.localhostRef = SandboxSeccomp.path(
                in: daemon.files)
        }
        return try await client.runSandbox(config, handler: handler)
    }

    /// This node's sandboxes of a pod. The cluster from which this one was restored may have left
    /// others, which reserve the pod's names in the runtime. Those are removed unless they run.
    private func earlierSandboxes(of uid: String) async throws(CRIError) -> [CRIPodSandbox] {
        let all = try await client.sandboxes(labels: CRIMapping.selector(ofAnyNode: uid))
        guard !all.isEmpty else { return [] }
        let own: [CRIPodSandbox] = try await client.sandboxes(labels: mapping.selector(pod: uid))
        for other in all where !own.contains(where: { $0.id == other.id }) {
            guard other.state != .sandboxReady else {
                log.warning("pod \(uid) still runs for another cluster; stop or reset that one")
                continue
            }
            try await client.stopSandbox(other.id)
            try await client.removeSandbox(other.id)
        }
        return own
    }

    /// Stops dead sandboxes. One stays for as long as a container's last state is recorded in it.
    private func retire(_ listed: [CRIPodSandbox], of uid: String) async throws(CRIError) {
        guard !listed.isEmpty || state.value.sandboxes[uid] != nil else { return }
        for (id, containers) in try await sandboxes(listed, of: uid) {
            try await stop(id, with: containers)
            if containers.isEmpty { try await client.removeSandbox(id) }
        }
    }

    /// A pod's containers by sandbox. One that `docker rm` took is not listed any more, but still
    /// has an address, host ports and containers.
    private func sandboxes(
        _ listed: [CRIPodSandbox], of uid: String
    ) async throws(CRIError) -> [String: [CRIContainer]] {
        let containers = try await client.containers(labels: mapping.selector(pod: uid))
        var result = Dictionary(grouping: containers, by: \.podSandboxID)
        let known: [String] = state.value.sandboxes[uid].map { [$0.runtimeID] } ?? []
        for id in listed.map(\.id) + known where result[id] == nil { result[id] = [] }
        return result
    }

    private func stop(_ sandbox: String, with containers: [CRIContainer]) async throws(CRIError) {
        // cri-dockerd leaves a stopped sandbox's containers running.
        for container in containers where isDocker && container.state == .containerRunning {
            do {
                try await client.stopContainer(container.id, graceSeconds: 0)
            } catch {
                guard error.cause == .notFound else { throw error }
            }
        }
        try await client.stopSandbox(sandbox)
    }

    /// A sandbox that runs without its network does not count as ready.
    func remember(
        _ id: String, _ metadata: CRIPodSandboxMetadata, isReady: Bool
    ) async throws(CRIError) -> PodSandbox {
        let found: [String]? = isReady ? try await client.retrying.sandboxAddresses(id) : nil
        var addresses: [String] = found ?? []
        if found == [] {
            addresses = [host.address, host.ipv6?.address.description].compactMap { $0 }
        }
        // A CNI plugin may list the families in either order.
        let first: String? = addresses.first { !$0.contains(":") } ?? addresses.first
        let second: String? = addresses.first { $0.contains(":") && $0 != first }
        let pod = PodSandbox(
            id: metadata.uid, namespace: metadata.namespace, name: metadata.name,
            ip: first ?? "", ipv6: host.ipv6 == nil ? "" : second ?? "", isReady: found != nil)
        let tally = OOMTally(kills: mapping.cgroups.oomKills(pod: pod.id))
        let sandbox = Sandbox(runtimeID: id, attempt: metadata.attempt, pod: pod, tally: tally)
        state.update { $0.sandboxes[pod.id] = sandbox }
        return pod
    }

    public func stopPodSandbox(_ uid: String) async {
        state.update { $0.sandboxes[uid]?.pod.isReady = false }
        await retryUntilDone("stopping pod \(uid)") {
            let listed = try await client.retrying.sandboxes(labels: mapping.selector(pod: uid))
            for (id, containers) in try await sandboxes(listed, of: uid) {
                try await stop(id, with: containers)
            }
            if let images { try await host.pod(uid).unmountImages(images) }
            try await host.blocking { [mapping, host] in
                mapping.cgroups.remove(pod: uid)
                try HostIDRanges().release(host.pod(uid).path)
            }
        }
    }

    public func removePodSandbox(_ uid: String) async {
        await retryUntilDone("removing pod \(uid)") {
            let listed = try await client.retrying.sandboxes(labels: mapping.selector(pod: uid))
            for id in try await sandboxes(listed, of: uid).keys {
                try await client.removeSandbox(id)
            }
            try await host.removeFiles(of: uid) { directory in
                try HostIDRanges().release(directory.path)
                try directory.remove()
            }
        }
        state.update { state in
            state.sandboxes[uid] = nil
            state.containers = state.containers.filter { $0.value.sandbox != uid }
        }
        try? await endAbandonedShims(after: uid)
    }

    /// After a crash in the middle of starting a task, containerd forgets the task's shim.
    private func endAbandonedShims(after uid: String) async throws {
        guard let daemon else { return }
        let suspects: [String: Int32] = try await host.blocking { daemon.leftoverShims(after: uid) }
        guard !suspects.isEmpty else { return }
        let known: [String] = try await client.sandboxes(labels: [:]).map(\.id)
        try await host.blocking {
            for (id, pid) in daemon.leftoverShims(after: uid)
            where suspects[id] == pid && !known.contains(id) {
                kill(pid, SIGKILL)
            }
        }
    }

    public func listPodSandboxes() async -> [PodSandbox] {
        state.value.sandboxes.values.map(\.pod).sorted { $0.id < $1.id }
    }
}
