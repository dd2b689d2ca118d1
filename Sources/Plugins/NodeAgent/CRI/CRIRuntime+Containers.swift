public import AgentCore
import Basics
import CRIClient
import Host
public import PodRuntime
import Resources
import Views

extension CRIRuntime {
    public func createContainer(
        sandbox uid: String, _ container: ContainerConfiguration
    ) async throws(RuntimeError) -> String {
        guard let sandbox = state.value.sandboxes[uid], let given = container.sandbox,
            sandbox.pod.isReady, !state.value.isStopping
        else { throw RuntimeError("CreateContainerError", "the pod has no running sandbox") }
        let pod: SandboxConfiguration = try await withUserNamespace(given)
        var request = CRICreateContainerRequest()
        request.podSandboxID = sandbox.runtimeID
        request.sandboxConfig = mapping.sandbox(pod, attempt: sandbox.attempt)
        request.config = mapping.container(container, in: pod)
        let target: String = CoreV1.EphemeralContainer(container.spec).targetContainerName
        if !target.isEmpty, request.config.linux.securityContext.namespaceOptions.pid == .container
        {
            let siblings: [RuntimeContainer] = await listContainers(sandbox: uid)
            guard let found = siblings.last(where: { $0.name == target && $0.state == .running })
            else {
                throw RuntimeError("CreateContainerError", "the target \(target) is not running")
            }
            request.config.linux.securityContext.namespaceOptions.pid = .target
            request.config.linux.securityContext.namespaceOptions.targetID = found.id
        }
        let directory: PodDirectory = host.pod(uid)
        try await host.blocking("CreateContainerError") { [daemon, version] in
            try directory.prepare(container)
            let isVolatile: Bool = VolatileOverlays.areUsed(
                snapshotter: daemon?.files.snapshotter,
                containerd: version.trimmingPrefix("containerd://"))
            if isVolatile { try directory.markLastingWrites(of: container) }
        }
        do throws(CRIError) {
            // An interrupted earlier try would still hold the name.
            for other in try await client.containers(labels: mapping.selector(pod: uid))
            where other.metadata == request.config.metadata {
                try await client.removeContainer(other.id)
                state.update { $0.containers[other.id] = nil }
            }
            let created = RuntimeContainer(
                id: try await client.createContainer(request), sandbox: uid, name: container.name,
                attempt: container.attempt, image: container.image, state: .created, startedAt: "")
            state.update { $0.containers[created.id] = created }
            return created.id
        } catch {
            throw RuntimeError("CreateContainerError", error.description)
        }
    }

    public func startContainer(_ id: String) async throws(RuntimeError) -> RuntimeContainer {
        guard !state.value.isStopping else {
            throw RuntimeError("RunContainerError", "the node is stopping")
        }
        var failure: String = "the container disappeared"
        do throws(CRIError) {
            try await client.startContainer(id)
        } catch {
            failure = error.description
        }
        // The status decides, because the runtime may have died after it started the container.
        await retryUntilDone("reading container \(id)") {
            try await refresh(id)
            guard state.value.containers[id]?.state == .created else { return }
            // A start that timed out may still be at work, and must not end unobserved.
            try await client.removeContainer(id)
            state.update { $0.containers[id] = nil }
        }
        guard let container = state.value.containers[id] else {
            throw RuntimeError("RunContainerError", failure)
        }
        // cri-dockerd does not pass `unified` on.
        if isDocker { await killAsGroups([container]) }
        guard container.startedAt.isEmpty else { return container }
        var error = RuntimeError(container.hasEnded ? "StartError" : "RunContainerError", failure)
        if container.hasEnded { error.container = container }
        throw error
    }

    public func stopContainer(_ id: String, graceMilliseconds: UInt64) async {
        await retryUntilDone("stopping container \(id)") {
            do throws(CRIError) {
                try await client.retrying.stopContainer(
                    id, graceSeconds: Self.seconds(graceMilliseconds))
            } catch {
                guard error.cause == .notFound else { throw error }
            }
            try await refresh(id, isStoppedHere: true)
        }
    }

    public func removeContainer(_ id: String) async {
        guard let container = state.value.containers[id], container.state != .running,
            (try? await client.removeContainer(id)) != nil
        else { return }
        state.update { $0.containers[id] = nil }
        let directory: PodDirectory = host.pod(container.sandbox)
        try? await host.blocking { try directory.remove(container) }
    }

    public func listContainers(sandbox uid: String) async -> [RuntimeContainer] {
        let own: [RuntimeContainer] = state.value.containers.values.filter { $0.sandbox == uid }
        return own.sorted { ($0.name, $0.attempt) < ($1.name, $1.attempt) }
    }

    public func containerStatus(_ id: String) async -> RuntimeContainer? {
        state.value.containers[id]
    }

    public func waitForExit(_ id: String) async {
        await state.wait { $0.containers[id]?.state != .running }
    }

    /// Waits while the runtime is down, so that its outage does not fail a liveness probe.
    public func execSync(
        _ id: String, command: [String], timeoutMilliseconds: UInt64
    ) async throws(RuntimeError) -> ExecResult {
        let ticket: ExecReaper.Ticket = execs.begin(in: id)
        var isLeftRunning: Bool = false
        defer { if !isLeftRunning { execs.end(ticket) } }
        do throws(CRIError) {
            let (code, output) = try await client.retrying.exec(
                id, command: command, seconds: Self.seconds(timeoutMilliseconds))
            return ExecResult(code: code, output: output, hasTimedOut: false)
        } catch {
            guard error.cause == .timedOut else {
                throw RuntimeError("ExecError", error.description)
            }
            // Docker cannot stop a command, so each probe that hangs would leave a process.
            isLeftRunning = isDocker
            if isLeftRunning { Task { await execs.kill(ticket, host) } }
            return ExecResult(code: 137, output: "", hasTimedOut: true)
        }
    }

    private static func seconds(_ milliseconds: UInt64) -> Int64 {
        Int64(Int32(clamping: milliseconds.saturatingAdd(999) / 1000))
    }

    /// A power cut must not take the output of a container that is known to have done its work.
    private func syncVolumes(of container: RuntimeContainer) async {
        let marker: String = host.pod(container.sandbox)
            .syncMarker(container.name, attempt: container.attempt)
        do {
            let isMarked: Bool = try await host.blocking { Files.exists(marker) }
            guard isMarked else { return }
            try await VolatileOverlays.sync(host.directory)
            try await host.blocking { Files.remove(marker) }
        } catch {
            log.warning("pod \(container.sandbox): cannot sync its volumes: \(error)")
        }
    }

    /// Reads a container's status from the runtime, and reports it once if it has ended.
    func refresh(_ id: String, isStoppedHere: Bool = false) async throws {
        var found: RuntimeContainer?
        do {
            var status: CRIContainerStatus = try await client.retrying.containerStatus(id)
            if status.state == .containerUnknown {
                // It may still run, and must not do so beside its replacement.
                try? await client.stopContainer(id, graceSeconds: 0)
                status = try await client.containerStatus(id)
            }
            if !isStoppedHere {
                status = await status.awaitingOOMEvent(now: .now()) {
                    try await Task.sleep(for: $0)
                    return try await client.containerStatus(id)
                }
            }
            let container: RuntimeContainer = CRIMapping.container(status)
            let directory: PodDirectory = host.pod(container.sandbox)
            found = container
            if container.hasEnded {
                await syncVolumes(of: container)
                found = try await host.blocking { directory.ended(container) }
            }
        } catch let error as CRIError where error.cause == .notFound {
            found = state.value.containers[id]
            found?.state = .lost
        }
        guard let container = found else { return }
        let kills = container.hasEnded ? mapping.cgroups.oomKills(pod: container.sandbox) : 0
        let news: RuntimeContainer? = state.update { state in
            guard state.containers[id]?.hasEnded != true,
                let judged = state.sandboxes[container.sandbox]?.tally.judge(
                    container, kills: kills)
            else { return nil }
            state.containers[id] = judged
            return judged
        }
        if let news, news.hasEnded { state.value.handler(.containerExited(news)) }
    }
}
