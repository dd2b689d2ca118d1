import AgentCore
import Basics
import Devices
import Documents
import DriverClient
import Glibc
import Host
import Kinds
import Objects
import PodRules
import PodRuntime
import Reconciling
import Store
import Views
import Volumes

extension NodeAgent {
    /// Upstream lets a hook take as long as it likes; one that hangs would hold a task for ever.
    private static let postStartSecondsMax: Int64 = 3_600

    /// Begins an action; its answer comes back as a message.
    func perform(
        _ action: PodAction, _ entry: PodEntry,
        _ group: inout DiscardingTaskGroup
    ) {
        let (object, lifecycle) = (entry.object, entry.lifecycle)
        let uid = object.uid
        switch action {
        case .event(let event): events.record(event, pod: object)
        case .remove: break
        case .prepareVolumes: group.addTask { await self.prepareVolumes(entry) }
        case .runSandbox: group.addTask { await self.runSandbox(entry.sized) }
        case .resize(let size): group.addTask { await self.resize(entry, to: size) }
        case .startContainer(let name, let attempt):
            group.addTask {
                await self.startContainer(entry, name, attempt)
            }
        case .stopContainer(let id, let graceSeconds, let preStop):
            let container = lifecycle.records.first { $0.runningID == id }?.description
            let podIP = lifecycle.podIP
            group.addTask {
                await self.stopContainer(
                    id, graceSeconds, preStop, container, of: object, podIP: podIP)
            }
        case .stopSandbox:
            group.addTask {
                await self.runtime.stopPodSandbox(uid)
                self.lastKnown.release(uid)
                await self.release(uid, isEvicted: lifecycle.failure?.reason == "Evicted")
                self.report(uid) { lifecycle, now, _ in lifecycle.sandboxStopped(now: now) }
            }
        case .probe(let name, let id, let kind, let probe):
            guard let index = lifecycle.index(name) else { return }
            let container = lifecycle.records[index].description
            let podIP = lifecycle.podIP
            group.addTask {
                let outcome: ProbeRunner.Outcome = await PodPauses.process.outlasting(
                    uid, failed: { !$0.succeeded },
                    {
                        await self.probes.run(
                            ProbeRunner.expanded(probe.check, container),
                            timeoutSeconds: probe.timeoutSeconds, container: container,
                            id: id, podIP: podIP)
                    })
                let result: String = outcome.succeeded ? "successful" : "failed"
                self.metrics.probed(
                    name, of: object, kind, result: outcome.isError ? "unknown" : result)
                self.report(uid) { lifecycle, now, _ in
                    if outcome.isError {
                        return lifecycle.probeErrored(
                            name, id: id, kind: kind, message: outcome.output, now: now)
                    }
                    return lifecycle.probeFinished(
                        name, id: id, kind: kind, succeeded: outcome.succeeded,
                        output: outcome.output, warning: outcome.warning, now: now)
                }
            }
        }
    }

    private func resize(_ entry: PodEntry, to size: PodSize) async {
        var failure: String?
        do {
            try await runtime.resize(entry.sized.json, to: size.applied(to: entry.object).json)
        } catch {
            failure = (error as? RuntimeError)?.message ?? "\(error)"
        }
        report(entry.object.uid) { [failure] lifecycle, now, _ in
            lifecycle.resized(to: size, failure: failure, now: now)
        }
    }

    private func podFacts(_ object: Object, _ lifecycle: PodLifecycle) -> PodFacts {
        var result = PodFacts(
            pod: object, podIP: lifecycle.podIP, hostIP: facts.hostIP,
            nodeName: configuration.nodeName, allocatable: facts.allocatable)
        (result.podIPv6, result.hostIPv6) = (lifecycle.podIPv6, facts.hostIPv6)
        return result
    }

    func volumeDirectory(_ uid: String) -> VolumeDirectory {
        VolumeDirectory(
            root: runtime.volumeDirectory(sandbox: uid), isolation: runtime.host.isolation,
            hiddenPaths: runtime.host.hiddenPaths, aliases: hostPathAliases)
    }

    /// Reads what the pod's volumes need, or with `container` what its environment needs.
    private func sources(_ object: Object, for container: CoreV1.Container? = nil)
        async throws(RuntimeError) -> ConfigSources
    {
        // A static pod starts without the store.
        if StaticPod.isStatic(object) { return ConfigSources() }
        var part = CoreV1.Pod()
        if let container {
            part.spec.containers = [container]
        } else {
            part.spec.volumes = CoreV1.Pod(object).spec.volumes
        }
        let access: ObjectAccess = access(for: object)
        do {
            var sources: ConfigSources = try await access.sources(
                ConfigSources.references(of: Object(kind: .pod, json: part.json)),
                namespace: object.namespace)
            if container != nil { sources.services = try await access.services(for: object) }
            return sources
        } catch {
            throw RuntimeError("CreateContainerConfigError", error.message)
        }
    }

    /// Runs blocking work on a pod's values; a crash in it counts against the pod.
    private func guarded<Value: Sendable>(
        _ pod: Object, _ body: @escaping @Sendable () throws -> Value
    ) async throws(RuntimeError) -> Value {
        try await runtime.host.blocking("CreateContainerError") { [crashGuard] in
            guard let result = crashGuard.run(pod, { Result(catching: body) }) else {
                throw RuntimeError(CrashGuard.eventReason, "the pod crashed the agent twice")
            }
            return try result.get()
        }
    }

    private func prepareVolumes(_ entry: PodEntry) async {
        let (object, podIP) = (entry.sized, entry.lifecycle.podIP)
        let isRefresh: Bool = entry.lifecycle.isRefreshingVolumes
        let begin = MonotonicTime.now()
        if !isRefresh { await publishLogs(of: object) }
        var failure: RuntimeError?
        do throws(RuntimeError) {
            let facts = podFacts(object, entry.lifecycle)
            let directory = volumeDirectory(object.uid)
            if !isRefresh { try await mountImages(of: object, isObsolete: entry.arePullsObsolete) }
            var sources: ConfigSources = try await sources(object)
            if let saved = lastKnown.tokens(of: object.uid) {
                sources.tokens = saved
            } else {
                sources.tokens = try await tokens.current(for: object, now: .now())
                lastKnown.save(tokens: sources.tokens, of: object.uid)
            }
            var storage = LocalStorage(
                access: access(for: object), host: runtime.host, nodeName: configuration.nodeName)
            // A pod that has run here keeps its volumes, whatever the labels are by now.
            if entry.lifecycle.records.allSatisfy(\.containerID.isEmpty) {
                storage.nodeLabels = nodeState.value.object?.labels
            }
            var claims: [String: ClaimedVolume]?
            if !isRefresh {
                claims = try await storage.claims(of: object) { use async throws(RuntimeError) in
                    try await drivers.mount(
                        use, access(for: object), isObsolete: entry.arePullsObsolete)
                }
            }
            try await guarded(object) { [sources, claims] in
                try directory.prepare(object, facts: facts, sources: sources, claims: claims)
            }
        } catch {
            if error.reason == RuntimeError.attachmentLimit {
                report(object.uid) { lifecycle, now, _ in lifecycle.fail(error, now: now) }
            }
            failure = RuntimeError("FailedMount", error.message)
        }
        if !isRefresh {
            if failure == nil { await publishVolumes(of: object) }
            (failure == nil ? metrics.volumeSetup : metrics.failedVolumeSetup)
                .observe(from: begin, to: .now())
        }
        if failure == nil, !isRefresh {
            do {
                try await drivers.prepareDevices(
                    of: object, access(for: object), isObsolete: entry.arePullsObsolete)
            } catch {
                failure = error
            }
        }
        report(object.uid) { [failure] lifecycle, now, _ in
            lifecycle.volumesPrepared(
                failure: failure?.message, reason: failure?.reason ?? "", now: now)
        }
        // The server may be away when an adopted container restarts, or a later one starts.
        let spec: CoreV1.PodSpec = CoreV1.Pod(object).spec
        guard !isRefresh, failure == nil, !podIP.isEmpty || !spec.initContainers.isEmpty else {
            return
        }
        for container in spec.initContainers + spec.containers {
            _ = try? await sources(object, for: container)
        }
    }

    /// Blocking.
    private func sandbox(_ object: Object) throws(FileError) -> SandboxConfiguration {
        let names = PodNames(object, domain: configuration.clusterDomain)
        var sandbox = SandboxConfiguration(
            uid: object.uid, namespace: object.namespace, name: object.name,
            usesHostNetwork: CoreV1.Pod(object).spec.hostNetwork)
        var host = ResolverConfiguration(try Files.readTextIfPresent("/etc/resolv.conf") ?? "")
        // A pod cannot reach systemd's stub resolver, only the servers behind it.
        if !sandbox.usesHostNetwork, host.nameservers == ["127.0.0.53"],
            let text = try Files.readTextIfPresent("/run/systemd/resolve/resolv.conf")
        {
            host = ResolverConfiguration(text)
        }
        sandbox.pod = object.json
        sandbox.hostname = names.hostname
        sandbox.resolver = names.resolver(host: host, clusterDNS: configuration.clusterDNS)
        return sandbox
    }

    /// Writes `hosts` and `resolv.conf` once for each sandbox. Blocking.
    private func writeNameFiles(_ object: Object, podIP: String, ipv6: String) throws(FileError) {
        let directory: PodDirectory = runtime.host.pod(object.uid)
        // A killed agent may have left the file empty.
        guard try Files.readTextIfPresent(directory.resolver)?.isEmpty ?? true else { return }
        let hosts: String = PodNames(object, domain: configuration.clusterDomain)
            .hosts(
                podIP: podIP, podIPv6: ipv6,
                hostFile: try Files.readTextIfPresent("/etc/hosts") ?? "")
        try Files.write(Bytes(hosts.utf8), to: directory.hosts, mode: 0o644)
        try Files.write(
            Bytes(try sandbox(object).resolver.text.utf8), to: directory.resolver, mode: 0o644)
    }

    private func runSandbox(_ object: Object) async {
        let begin = MonotonicTime.now()
        defer { metrics.sandboxStart.observe(from: begin, to: .now()) }
        do throws(RuntimeError) {
            try checkHostPorts(of: object)
            var sandbox: SandboxConfiguration = try await guarded(object) {
                Files.remove(self.runtime.host.pod(object.uid).resolver)
                self.makeLogFolder(of: object)
                return try self.sandbox(object)
            }
            if runtime.images != nil, let name = CoreV1.Pod(object).spec.runtimeClassName,
                !name.isEmpty
            {
                let found: Object = try await access(for: object).require(
                    .runtimeClass, namespace: "", name: name)
                sandbox.handler = NodeV1.RuntimeClass(found).handler
            }
            let started = try await runtime.runPodSandbox(sandbox)
            if let warning = runtime.podWarning { events.record(warning, pod: object) }
            try await guarded(object) {
                try self.writeNameFiles(object, podIP: started.ip, ipv6: started.ipv6)
            }
            report(object.uid) { lifecycle, now, _ in
                lifecycle.sandboxStarted(ip: started.ip, ipv6: started.ipv6, now: now)
            }
        } catch {
            let message = error.message
            report(object.uid) { lifecycle, now, _ in
                lifecycle.sandboxFailed(message, now: now)
            }
        }
    }

    private func startContainer(_ entry: PodEntry, _ name: String, _ attempt: Int) async {
        let uid: String = entry.object.uid
        guard let container = entry.lifecycle.pod.all.first(where: { $0.name == name }) else {
            return
        }
        var spec = CoreV1.Container(container.json)
        spec.json["resources"] = entry.lifecycle.actuated.containers[name]
        let started: RuntimeContainer
        do {
            let begin = MonotonicTime.now()
            defer { metrics.containerStart.observe(from: begin, to: .now()) }
            started = try await launch(spec, attempt: attempt, entry)
            metrics.started(name, of: entry.object)
        } catch {
            return report(uid) { lifecycle, now, wall in
                lifecycle.containerFailed(name, error, now: now, wall: wall)
            }
        }
        report(uid) { lifecycle, now, _ in
            lifecycle.containerStarted(
                name, id: started.id, startedAt: started.startedAt, imageID: started.imageID,
                now: now)
        }
        // It may have ended before the agent's loop knew that it runs.
        if let current = await runtime.containerStatus(started.id), current.state != .running {
            mailbox.post(.runtime(.containerExited(current)))
        }
        guard let hook = spec.lifecycle.postStart.ifPresent else { return }
        let failure: String? = await runHook(
            hook.json, seconds: Self.postStartSecondsMax, container, id: started.id,
            podIP: entry.lifecycle.podIP)
        report(uid) { lifecycle, now, _ in
            lifecycle.postStartFinished(name, id: started.id, failure: failure, now: now)
        }
    }

    private func launch(
        _ container: CoreV1.Container, attempt: Int, _ entry: PodEntry
    ) async throws(RuntimeError) -> RuntimeContainer {
        let (object, lifecycle) = (entry.sized, entry.lifecycle)
        try await requireConfinement(of: container.name, in: object)
        let image: RuntimeImage? = try await ensureImage(
            container, of: object, isObsolete: entry.arePullsObsolete)
        if self.configuration.awaitsPolicies() {
            try await addresses.waitForRules(of: object, isObsolete: entry.arePullsObsolete)
        }
        let sources: ConfigSources = try await sources(object, for: container)
        try await drivers.awaitMounts(of: object.uid, isObsolete: entry.arePullsObsolete)
        let edits: DeviceEdits = try await drivers.edits(for: container, of: object)
        // Outside the data directory, so that removing that never reaches into a volume.
        let pins: String = "/run/martlet/subpaths/\(object.uid)_\(container.name)"
        defer { try? VolumeTree.unpinAll(in: pins) }
        let configuration: ContainerConfiguration = try await guarded(object) {
            // An agent without root pins nothing, and may not read what root's agents pinned.
            if geteuid() == 0 { try VolumeTree.unpinAll(in: pins) }
            try self.writeNameFiles(object, podIP: lifecycle.podIP, ipv6: lifecycle.podIPv6)
            self.makeLogFolder(of: object)
            var assembly = ContainerAssembly(
                facts: self.podFacts(object, lifecycle), sources: sources,
                volumes: self.volumeDirectory(object.uid), sandbox: try self.sandbox(object),
                image: image, pins: pins, features: self.runtime.features)
            if self.runtime.features.mountsImages {
                assembly.runtimeImages = try self.runtime.host.pod(object.uid).mountedImages()
            }
            var result = try assembly.configuration(container.json, attempt: attempt)
            if let warning = try assembly.add(edits, runtime: self.runtime.version, to: &result) {
                self.events.record(warning, pod: object)
            }
            return result
        }
        // The current attempt and the one before keep their logs.
        for old in await runtime.listContainers(sandbox: object.uid)
        where old.name == container.name && old.attempt < attempt - 1 {
            await runtime.removeContainer(old.id)
        }
        let id = try await runtime.createContainer(sandbox: object.uid, configuration)
        try await runtime.host.blocking {
            self.linkLog(of: object, container.name, attempt: attempt, id: id)
        }
        return try await runtime.startContainer(id)
    }

    /// Returns the hook's failure. The container's exit ends the hook too.
    private func runHook(
        _ hook: JSON, seconds: Int64, _ container: ContainerDescription, id: String, podIP: String
    ) async -> String? {
        let failure: String?? = await interruptible { () async -> String? in
            guard let check = Probe.Check(hook) else {
                let asked: Int64 = CoreV1.LifecycleHandler(hook).sleep.seconds.boundedSeconds
                try? await Task.sleep(for: .seconds(min(asked, seconds)))
                return nil
            }
            let outcome: ProbeRunner.Outcome = await self.probes.run(
                check, timeoutSeconds: seconds, container: container, id: id, podIP: podIP)
            return outcome.succeeded ? nil : outcome.output
        } by: {
            await self.runtime.waitForExit(id)
        }
        return failure ?? nil
    }

    private func stopContainer(
        _ id: String, _ graceSeconds: Int64, _ preStop: JSON?, _ container: ContainerDescription?,
        of pod: Object, podIP: String
    ) async {
        let begin = MonotonicTime.now()
        var left = graceSeconds.secondsAsMilliseconds
        if let preStop, let container, left > 0 {
            if let failure = await runHook(
                preStop, seconds: graceSeconds, container, id: id, podIP: podIP)
            {
                let event = PodEvent(
                    "FailedPreStopHook", "PreStopHook failed: \(failure)",
                    container: container.name, isWarning: true)
                events.record(event, pod: pod)
            }
            // Whatever the hook took, two seconds are left, as upstream.
            let spent = MonotonicTime.now().milliseconds(since: begin)
            left = max(2_000, left > spent ? left - spent : 0)
        }
        await runtime.stopContainer(id, graceMilliseconds: left)
    }
}
