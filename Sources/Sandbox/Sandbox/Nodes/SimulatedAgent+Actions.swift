import AgentCore
import Basics
import Documents
import HostState
import Kinds
import Objects
import Store
import Views

extension SimulatedAgent {
    private static let clearanceMilliseconds: UInt64 = 15_000

    /// Begins an action. Its answer goes to the lifecycle a little later.
    func perform(_ action: PodAction, _ entry: Entry) {
        let (pod, uid) = (entry.object, entry.object.uid)
        switch action {
        case .event(let event): node.link.report(event, about: pod)
        case .remove: break
        case .prepareVolumes:
            later(timeline.jitter(5)) {
                var failure: String?
                do throws(RuntimeError) {
                    try await self.prepareVolumes(entry)
                } catch { failure = error.message }
                self.apply(uid) { lifecycle, now, _ in
                    lifecycle.volumesPrepared(failure: failure, now: now)
                }
            }
        case .runSandbox: later(timeline.jitter(10)) { self.runSandbox(pod) }
        case .startContainer(let name, let attempt):
            let deadline = timeline.now.advanced(milliseconds: Self.clearanceMilliseconds)
            later(timeline.jitter(5)) {
                self.publishAddresses()
                await self.start(name, attempt, entry, deadline: deadline, pause: 4)
            }
        case .stopContainer(let id, let graceSeconds, _):
            let container = entry.lifecycle.records.first { $0.runningID == id }?.description
            let needed = container.map { node.profile.behavior(pod, $0).stopMilliseconds } ?? 0
            let grace: UInt64 = graceSeconds.secondsAsMilliseconds
            // A task that is told to stop has not done its work.
            let code: Int32 = needed > grace ? 137 : pod.controllerOwner?.kind == "Job" ? 143 : 0
            whenRuntimeAnswers(after: min(needed, grace)) {
                self.node.runtime.end(id, in: uid, code: code)
            }
        case .stopSandbox:
            whenRuntimeAnswers {
                self.node.runtime.stopSandbox(uid)
                self.publishAddresses()
                self.apply(uid) { lifecycle, now, _ in lifecycle.sandboxStopped(now: now) }
            }
        case .probe(let name, let id, let kind, _):
            guard let index: Int = entry.lifecycle.index(name) else { return }
            let behavior = node.profile.behavior(pod, entry.lifecycle.records[index].description)
            answer(uid) { lifecycle, now, _ in
                lifecycle.probeFinished(
                    name, id: id, kind: kind,
                    succeeded: kind != .readiness || behavior.passesReadiness,
                    output: "connection refused", now: now)
            }
        case .resize(let size):
            answer(uid) { lifecycle, now, _ in lifecycle.resized(to: size, failure: nil, now: now) }
        }
    }

    private func answer(_ uid: String, _ input: @escaping Input) {
        later(timeline.jitter(5)) { self.apply(uid, input) }
    }

    func whenRuntimeAnswers(after delay: UInt64 = 1, _ work: @escaping () -> Void) {
        later(delay) {
            if self.node.runtime.isUp { work() } else { self.whenRuntimeAnswers(after: 500, work) }
        }
    }

    /// Brings the records for the network process up to date.
    func publishAddresses() {
        guard node.profile.awaitsPolicies else { return }
        let present: [SimulatedRuntime.Pod] = node.runtime.sorted
        ledger.update(
            present.map(\.sandbox), running: Set(present.filter(\.runs).map(\.sandbox.id)),
            pods: pods.mapValues(\.object), hostAddresses: [node.profile.address],
            using: &timeline.random)
        let records: [PodRecord] = ledger.sorted
        guard records != node.disk.records else { return }
        node.disk.records = records
        node.onRecords?()
    }

    // MARK: Reads

    /// Reads an object for a pod, from the node's disk if no server answers.
    private func read(_ kind: ResourceKind, _ namespace: String, _ name: String, for uid: String)
        async throws(RuntimeError) -> Object?
    {
        let key: Bytes = kind.key(namespace: namespace, name: name)
        do {
            let found: Object? = try await node.link.get(key)
            node.disk.reads[uid]?.updateValue(found, forKey: key)
            return found
        } catch {
            guard PodRoster.mayRecall(after: error), let known = node.disk.reads[uid]?[key] else {
                throw RuntimeError("CreateContainerConfigError", error.message)
            }
            return known
        }
    }

    private func sources(_ spec: JSON, of pod: Object) async throws(RuntimeError) -> ConfigSources {
        var sources = ConfigSources()
        for reference in ConfigSources.references(of: Object(kind: .pod, json: ["spec": spec])) {
            sources.objects[reference] = try await read(
                reference.kind == .secret ? .secret : .configMap, pod.namespace, reference.name,
                for: pod.uid)
        }
        return sources
    }

    private func facts(_ entry: Entry) -> PodFacts {
        PodFacts(
            pod: entry.object, podIP: entry.lifecycle.podIP,
            hostIP: node.profile.address.description, nodeName: node.profile.name,
            allocatable: allocatable)
    }

    // MARK: Starting

    /// Only checks that what the volumes name exists.
    private func prepareVolumes(_ entry: Entry) async throws(RuntimeError) {
        let pod: Object = entry.object
        for volume in pod.spec["volumes"]?.elements ?? [] {
            if let name = volume.path("persistentVolumeClaim", "claimName")?.stringValue,
                !entry.lifecycle.isRefreshingVolumes,
                try await read(.persistentVolumeClaim, pod.namespace, name, for: pod.uid) == nil
            {
                throw RuntimeError("FailedMount", "persistentvolumeclaim \"\(name)\" not found")
            }
            guard volume["configMap"] != nil || volume["secret"] != nil else { continue }
            let sources: ConfigSources = try await sources(["volumes": [volume]], of: pod)
            _ = try VolumeFiles.make(volume, facts: facts(entry), sources: sources)
        }
    }

    private func runSandbox(_ pod: Object) {
        do {
            let address = try node.runtime.runSandbox(pod, hostAddress: node.profile.address)
            apply(pod.uid) { lifecycle, now, _ in lifecycle.sandboxStarted(ip: address, now: now) }
        } catch {
            apply(pod.uid) { lifecycle, now, _ in lifecycle.sandboxFailed(error.message, now: now) }
        }
    }

    /// Whether the network process has confirmed the pod's rules.
    private func isCleared(_ entry: Entry, deadline: MonotonicTime) throws(RuntimeError) -> Bool {
        guard node.profile.awaitsPolicies, !entry.lifecycle.pod.usesHostNetwork else { return true }
        guard pods[entry.object.uid]?.lifecycle.endingSince == nil else {
            throw RuntimeError(RuntimeError.interrupted, "the pod has changed")
        }
        guard let record: PodRecord = ledger.records[entry.object.uid], timeline.now < deadline
        else { throw RuntimeError("NetworkNotReady", "NetworkPolicies are not in effect") }
        switch AddressLedger.verdict(on: record, node.disk.clearances) {
        case .waiting: return false
        case .cleared: return true
        case .refused(let problem): throw RuntimeError("NetworkNotReady", problem)
        }
    }

    private func start(
        _ name: String, _ attempt: Int, _ entry: Entry, deadline: MonotonicTime, pause: UInt64
    ) async {
        let (pod, uid) = (entry.object, entry.object.uid)
        guard let container = entry.lifecycle.pod.all.first(where: { $0.name == name }),
            let index: Int = entry.lifecycle.index(name),
            pods[uid]?.lifecycle.records[index].state == .starting
        else { return }
        let started: RuntimeContainer
        do throws(RuntimeError) {
            guard try isCleared(entry, deadline: deadline) else {
                return later(pause) {
                    await self.start(
                        name, attempt, entry, deadline: deadline, pause: min(pause * 2, 500))
                }
            }
            let sources: ConfigSources = try await sources(
                ["containers": [container.json]], of: pod)
            _ = try await read(.service, "default", "kubernetes", for: uid)
            _ = try ContainerEnvironment(
                container: container.json, facts: facts(entry), sources: sources)
            started = try node.runtime.start(
                container, attempt: attempt, in: uid, node.profile.behavior(pod, container))
        } catch {
            return apply(uid) { $0.containerFailed(name, error, now: $1, wall: $2) }
        }
        apply(uid) { lifecycle, now, _ in
            lifecycle.containerStarted(name, id: started.id, startedAt: started.startedAt, now: now)
        }
        guard container.json.path("lifecycle", "postStart") != nil else { return }
        answer(uid) { lifecycle, now, _ in
            lifecycle.postStartFinished(name, id: started.id, failure: nil, now: now)
        }
    }
}
