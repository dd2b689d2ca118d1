import AgentCore
import Basics
import CSI
import Devices
import Documents
import DriverClient
import Glibc
import Host
import Kinds
import Logging
import Objects
import PodRules
import PodRuntime
import Reconciling
import Store
import Streams
import Views
import Volumes

/// The work that the core asks for. Each piece runs in a task of its own, and ends with a report.
extension NodeAgent {
    /// Setting `isObsolete` ends its waits.
    func perform(_ work: PodWork, for pod: PodSnapshot, isObsolete: Watched<Bool>) async {
        let uid: String = pod.uid
        switch work {
        case .resolveVolumes: report(uid, .volumesResolved(await resolveVolumes(pod, isObsolete)))
        case .layOutVolumes(let claims, let images):
            await layOutVolumes(pod, claims: claims, images: images, isObsolete)
        case .readClaims:
            let result = await drivers.claims(of: pod.object, access(for: pod.object), isObsolete)
            report(uid, .claimsRead(result))
        case .runSandbox:
            await runSandbox(pod.sized)
            await checkPullSecrets(of: pod.object)
        case .start(let step, let start): await perform(step, of: start, in: pod, isObsolete)
        case .runHook(let container, let id, let hook, let seconds):
            await saveStopCause(of: container, id: id, in: pod)
            let failure: String? = await run(hook, container, id: id, of: pod, seconds: seconds)
            report(
                uid, .hookFinished(container: container.name, id: id, hook: hook, failure: failure))
        case .stopContainer(let container, let id, let graceSeconds):
            await saveStopCause(of: container, id: id, in: pod)
            await PodPauses.process.entering(pod.object.namespace) {
                await runtime.stopContainer(
                    id, graceMilliseconds: graceSeconds.secondsAsMilliseconds)
            }
        case .probe(let container, let id, let kind, let probe):
            let check: Probe.Check = ProbeRunner.expanded(probe.check, container)
            let target: ProbeRunner.Target = await target(container, id: id, of: pod, check)
            let outcome: ProbeOutcome = await PodPauses.process.outlasting(
                pod.object.namespace, failed: { !$0.succeeded },
                { await self.probes.run(check, on: target, seconds: probe.timeoutSeconds) })
            let result: String = outcome.succeeded ? "successful" : "failed"
            metrics.probed(
                container.name, of: pod.object, kind, result: outcome.isError ? "unknown" : result)
            report(uid, .probed(container: container.name, id: id, kind: kind, outcome))
        case .resize(let size):
            var failure: String?
            do {
                try await PodPauses.process.entering(pod.object.namespace) {
                    try await runtime.resize(pod.sized.json, to: size.applied(to: pod.object).json)
                }
            } catch {
                failure = RuntimeError("Error", error).message
            }
            report(uid, .resized(size, failure: failure))
        case .cleanUp(let isEvicted):
            await cleanUp(uid, isEvicted: isEvicted)
            report(uid, .cleanedUp)
        }
    }

    /// The reads for a pod's start, which do not depend on a server once they have succeeded.
    func access(for pod: Object) -> ObjectAccess { access(forPod: pod.uid) }

    func access(forPod uid: String) -> ObjectAccess { access.remembering(in: lastKnown, for: uid) }

    func podFacts(_ object: Object, _ lifecycle: PodLifecycle) -> PodFacts {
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
    func sources(_ object: Object, for container: CoreV1.Container? = nil)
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

    /// Waits for a server or a plugin, but not beyond a change or the end of the pod.
    func waiting<Value: Sendable>(
        unless isObsolete: Watched<Bool>, _ body: @escaping @Sendable () async throws -> Value
    ) async throws(RuntimeError) -> Value {
        do {
            return try await abandonable(when: isObsolete, body)
        } catch {
            throw error as? RuntimeError ?? RuntimeError("Error", error)
        }
    }

    // MARK: Sandboxes

    /// Blocking.
    private func sandbox(_ object: Object, warn: (String) -> Void = { _ in }) throws(FileError)
        -> SandboxConfiguration
    {
        let names = PodNames(object, domain: configuration.clusterDomain)
        var sandbox = SandboxConfiguration(
            uid: object.uid, namespace: object.namespace, name: object.name,
            usesHostNetwork: CoreV1.Pod(object).spec.hostNetwork)
        let host: ResolverConfiguration =
            sandbox.usesHostNetwork
            ? ResolverConfiguration(try Files.readTextIfPresent(ResolverConfiguration.path) ?? "")
            : try ResolverConfiguration.behindStub(read: Files.readTextIfPresent)
        sandbox.pod = object.json
        sandbox.hostname = names.hostname
        sandbox.resolver = names.resolver(
            host: host, clusterDNS: configuration.clusterDNS, warn: warn)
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
                return try self.sandbox(object) {
                    let event = PodEvent("DNSConfigForming", $0, isWarning: true)
                    self.events.record(event, pod: object)
                }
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
            report(object.uid, .sandboxStarted(.success(started)))
        } catch {
            report(object.uid, .sandboxStarted(.failure(error)))
        }
    }

    func stopSandbox(_ uid: String) async {
        await runtime.stopPodSandbox(uid)
        await finishFileWork(of: uid)
        lastKnown.release(uid)
        let volumes: VolumeDirectory = volumeDirectory(uid)
        try? await runtime.host.blocking { try volumes.unlinkClaims() }
        report(uid, .sandboxStopped)
    }

    // MARK: Containers

    private func perform(
        _ step: ContainerStart.Step, of start: ContainerStart, in pod: PodSnapshot,
        _ isObsolete: Watched<Bool>
    ) async {
        let (uid, name) = (pod.uid, start.container.name)
        var progress: ContainerStart.Progress = .done
        do throws(RuntimeError) {
            switch step {
            case .clear: try await clear(name, in: pod.sized, isObsolete)
            case .create: progress = .created(id: try await create(start, in: pod, isObsolete))
            case .record: try await recordStart(of: name, in: uid)
            case .run:
                progress = try await PodPauses.process.entering(pod.object.namespace) {
                    () async throws(RuntimeError) in
                    .running(try await runtime.startContainer(start.id))
                }
                metrics.started(name, of: pod.object)
                await unpin(name, of: uid)
            }
        } catch {
            await unpin(name, of: uid)
            return report(uid, .startAdvanced(container: name, .failure(error)))
        }
        report(uid, .startAdvanced(container: name, .success(progress)))
        // It may have ended before the agent's loop knew that it runs.
        if step == .run, let current = await runtime.containerStatus(start.id),
            current.state != .running
        {
            report(uid, .containerExited(current))
        }
    }

    private func clear(_ name: String, in object: Object, _ isObsolete: Watched<Bool>)
        async throws(RuntimeError)
    {
        reportHealth(of: object)
        try await waiting(unless: isObsolete) {
            try await self.requireConfinement(of: name, in: object)
        }
        if configuration.awaitsPolicies() {
            try await addresses.waitForRules(of: object, isObsolete: isObsolete)
        }
    }

    /// Returns the container's id.
    private func create(_ start: ContainerStart, in pod: PodSnapshot, _ isObsolete: Watched<Bool>)
        async throws(RuntimeError) -> String
    {
        let (object, lifecycle) = (pod.sized, pod.lifecycle)
        let (image, attempt) = (start.image, start.attempt)
        var sized: JSON = start.container.json
        sized["resources"] = lifecycle.actuated.containers[start.container.name]
        let container = CoreV1.Container(sized)
        let sources: ConfigSources = try await waiting(unless: isObsolete) {
            try await self.sources(object, for: container)
        }
        let hasMounts: Bool = drivers.volumes.hasMounts(object.uid)
        if hasMounts { try await drivers.awaitMounts(of: object.uid, isObsolete: isObsolete) }
        let edits: DeviceEdits = try await waiting(unless: isObsolete) {
            try await self.drivers.edits(for: container, of: object)
        }
        let pins: String = Self.pins(of: container.name, in: object.uid)
        let configuration: ContainerConfiguration = try await guarded(
            object, as: Self.mountWork(of: container.name), unless: isObsolete
        ) { _ in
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
            if let warning = try assembly.add(edits, to: &result) {
                self.events.record(warning, pod: object)
            }
            return result
        }
        // The current attempt and the one before keep their logs.
        for old in await runtime.listContainers(sandbox: object.uid)
        where old.name == container.name && old.attempt < attempt - 1 {
            await runtime.removeContainer(old.id)
        }
        // A program that is signalled as it starts has no handler yet, and uses up its grace.
        guard !isObsolete.value else { throw RuntimeError(RuntimeError.interrupted, "") }
        let id = try await runtime.createContainer(sandbox: object.uid, configuration)
        try await runtime.host.blocking("CreateContainerError") {
            self.linkLog(of: object, container.name, attempt: attempt, id: id)
        }
        return id
    }

    private func recordStart(of name: String, in uid: String) async throws(RuntimeError) {
        let directory: PodDirectory = runtime.host.pod(uid)
        do {
            try await runtime.host.fileWork.run(
                "the record of the start of \(name)", of: uid, .setUp
            ) { _ in try directory.markBegun(name) }
        } catch {
            throw RuntimeError("CreateContainerError", error)
        }
    }

    /// A disk that fails must not keep the container from being stopped.
    private func saveStopCause(of container: ContainerDescription, id: String, in pod: PodSnapshot)
        async
    {
        guard let cause: StopCause = pod.stopCause(of: id) else { return }
        let (directory, name) = (runtime.host.pod(pod.uid), container.name)
        do {
            try await runtime.host.fileWork.run(
                "the record of the stop of \(name)", of: pod.uid, .setUp, within: .seconds(5)
            ) { _ in try directory.markStopping(name, id: id, cause) }
        } catch {
            configuration.log.warning("pod \(pod.uid): cannot record the stop of \(name): \(error)")
        }
    }

    /// Returns the hook's failure. The container's exit ends the hook too.
    func run(
        _ hook: Hook, _ container: ContainerDescription, id: String, of pod: PodSnapshot,
        seconds: Int64
    ) async -> String? {
        guard let handler: JSON = container.handler(of: hook) else { return nil }
        let failure: String?? = await interruptible { () async -> String? in
            guard let check = Probe.Check(handler) else {
                let asked: Int64 = CoreV1.LifecycleHandler(handler).sleep.seconds.boundedSeconds
                try? await Task.sleep(for: .seconds(min(asked, seconds)))
                return nil
            }
            var target: ProbeRunner.Target = await self.target(container, id: id, of: pod, check)
            target.isHook = true
            let outcome: ProbeOutcome = await PodPauses.process.entering(pod.object.namespace) {
                await self.probes.run(check, on: target, seconds: seconds)
            }
            if outcome.succeeded, let text: String = outcome.warning {
                let event = PodEvent("LifecycleHTTPFallback", text, isWarning: true)
                self.events.record(event, pod: pod.object)
            }
            return outcome.succeeded ? nil : outcome.output
        } by: {
            await self.runtime.waitForExit(id)
        }
        return failure ?? nil
    }

    /// Only a pod on the host's network may have its checks sent to the host's loopback, or one
    /// that could be there: its namespace is labelled `privileged`.
    private func target(
        _ container: ContainerDescription, id: String, of pod: PodSnapshot, _ check: Probe.Check
    ) async -> ProbeRunner.Target {
        var target = ProbeRunner.Target(container: container, id: id, podIP: pod.lifecycle.podIP)
        if pod.lifecycle.pod.usesHostNetwork || target.podIP == runtime.host.address {
            target.rule = .unrestricted
        } else if check.namesHost {
            let key: Bytes = ResourceKind.namespace.key(namespace: "", name: pod.object.namespace)
            let access: ObjectAccess = access(for: pod.object)
            let namespace: Object? = try? await abandonable(after: .seconds(5)) {
                try await access.get(key)
            }
            if namespace.map(PodAdmission.isLabelledPrivileged) == true {
                target.rule = ProbeRunner.withLoopback
            }
        }
        return target
    }
}
