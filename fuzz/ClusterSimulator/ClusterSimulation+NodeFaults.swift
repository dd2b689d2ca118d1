import AgentCore
import Basics
import Documents
import Kinds
import Objects
import Pipeline
import Reconciling
import Sandbox

/// Faults of a node's drivers, disk and runtime. Most also cause work for the fault to meet.
extension ClusterSimulation {
    static let outOfService: JSON = "node.kubernetes.io/out-of-service"

    func setOutOfService(_ name: String, _ isOut: Bool) async throws(APIError) {
        guard let node: Object = view.object(.node, "", name), node.isOutOfService != isOut else {
            return
        }
        try await sandbox.edit(node, as: user) { changed in
            var taints: [JSON] = changed.spec["taints"]?.elements ?? []
            taints.removeAll { $0["key"] == Self.outOfService }
            if isOut { taints.append(["key": Self.outOfService, "effect": "NoExecute"]) }
            changed.spec["taints"] = .array(taints)
        }
    }

    /// An administrator switches the host off and gives its pods away. Later it boots, and at first
    /// reaches no server.
    func fence(_ host: SandboxHost, for length: UInt64, _ random: inout SeededRandom) async {
        let links: [StoreLink] = [host.link] + [host.network?.link].compactMap { $0 }
        host.shutDown()
        for link in links { link.setCut(true) }
        memory.disturb(timeline.now)
        reached(.fence, .agent)
        try? await setOutOfService(host.name, true)
        for pod in view.pods(onNode: host.name) { await remove(pod, graceSeconds: 0) }
        undo(after: length, "\(host.name) boots") { [unowned self] in
            host.startAgent()
            host.network?.start()
            memory.disturb(timeline.now)
        }
        let end: UInt64 = length + random.milliseconds(upToSeconds: 60)
        undo(after: end, "\(host.name) is back in service") { [unowned self] in
            for link in links { link.setCut(false) }
            timeline.after(0) { [unowned self] in try? await setOutOfService(host.name, false) }
        }
    }

    /// The runtime loses its records of containers. In half of the cases, that comes just after the
    /// start of a pod whose status the agent could not write.
    func prune(_ host: SandboxHost, _ random: inout SeededRandom) async {
        let (hasTask, includesRunning) = (random.chance(1, in: 2), random.chance(1, in: 2))
        let restarts: Bool = hasTask || random.chance(1, in: 2)
        if hasTask {
            if random.chance(1, in: 2) { host.link.interference = { .refusedWrite } }
            try? await sandbox.put(Manifests.task(on: host.name, &random).json, .pod, as: user)
        }
        let delay: UInt64 = random.milliseconds(upToSeconds: 3)
        undo(after: delay, "the runtime of \(host.name) is pruned") { [unowned self] in
            if hasTask { host.link.interference = nil }
            let stops: Bool = restarts && host.node.hasAgent
            if stops { host.stopAgent() }
            for pod in host.node.runtime.sorted {
                host.node.runtime.prune(pod.sandbox.id, includesRunning: includesRunning)
            }
            if stops { host.startAgent() }
            memory.disturb(timeline.now)
            reached(.prune, .runtime)
        }
    }

    func breakDisk(of host: SandboxHost, for length: UInt64) async {
        let name: String = host.name
        host.node.isDiskFailing = { [unowned self] in
            guard timeline.random.chance(2, in: 3) else { return false }
            memory.forgetful.insert(name)
            reached(.diskError, .agent)
            return true
        }
        undo(after: length, "the disk of \(name) works") { [unowned self] in
            host.node.isDiskFailing = nil
            memory.disturb(timeline.now)
        }
        await removePod(among: view.all(.pod).filter { $0.usesDisk || $0.usesDevice })
    }

    /// Half of the calls to CSI drivers have the trouble. During some, a pod is deleted or the
    /// agent restarts.
    func troubleCalls(_ fault: Fault, _ trouble: SimulatedDrivers.Trouble, for length: UInt64) async
    {
        for host in sandbox.hosts {
            host.node.drivers?.trouble = { [unowned self, unowned host] in
                guard timeline.random.chance(1, in: 2) else { return nil }
                reached(fault, .driver)
                timeline.after(timeline.jitter(5_000)) { [unowned self, unowned host] in
                    if !isHealed { await meetCall(on: host) }
                }
                return trouble
            }
        }
        undo(after: length + 5_000, "the drivers work") { [unowned self] in
            for host in sandbox.hosts { host.node.drivers?.trouble = nil }
        }
        await removePod(among: view.all(.pod).filter(\.usesDisk))
    }

    private func meetCall(on host: SandboxHost) async {
        if timeline.random.chance(1, in: 2) {
            await removePod(among: view.pods(onNode: host.name).filter(\.usesDisk))
        }
        guard host.node.hasAgent, timeline.random.chance(1, in: 4) else { return }
        note("the agent of \(host.name) restarts")
        host.stopAgent()
        host.startAgent()
        memory.disturb(timeline.now)
    }

    /// The device plugin dies.
    func unplug(_ host: SandboxHost, for length: UInt64) async {
        host.node.setDevicePlugin(isUp: false)
        reached(.unplug, .driver)
        undo(after: length, "the device plugin of \(host.name) starts") {
            host.node.setDevicePlugin(isUp: true)
        }
        await removePod(among: view.pods(onNode: host.name).filter(\.usesDevice))
    }

    private func removePod(among pods: [Object]) async {
        guard let pod: Object = timeline.random.any(of: pods.filter(\.isActive)) else { return }
        await remove(pod, graceSeconds: nil)
    }

    private func remove(_ pod: Object, graceSeconds: Int64?) async {
        var deletion = DeleteOptions()
        deletion.gracePeriodSeconds = graceSeconds
        _ = try? await sandbox.pipeline.delete(
            .pod, namespace: pod.namespace, name: pod.name, deletion, user)
    }
}

extension Object {
    /// Of a Node.
    var isOutOfService: Bool {
        (spec["taints"]?.elements ?? []).contains { $0["key"] == ClusterSimulation.outOfService }
    }
}
