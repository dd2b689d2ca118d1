import AgentCore
import ClusterView
import Documents
import Kinds
import ObjectCache
import Objects
import Sandbox
import Views

/// Starts the agent of a node only once it has work, so that idle nodes cost a trial little.
final class TrialAgents {
    private unowned let sandbox: Sandbox
    private let runsIdle: Bool
    /// The living nodes that have no agent yet, with their pods as they were at the start.
    private var idle: [String: (node: Object, number: Int, pods: [Object])] = [:]

    init(_ sandbox: Sandbox, runsIdle: Bool) {
        self.sandbox = sandbox
        self.runsIdle = runsIdle
    }

    /// Returns the nodes that are alive although they send no heartbeats.
    func begin(_ pods: [Object], lost: Set<String>) -> Set<String> {
        let byNode = Dictionary(grouping: pods) { CoreV1.Pod($0).spec.nodeName }
        for (index, node) in sandbox.all(.node).enumerated()
        where node.isReady && !lost.contains(node.name) {
            idle[node.name] = (node, index + 1, byNode[node.name] ?? [])
        }
        let living: Set<String> = Set(idle.keys)
        if runsIdle {
            living.sorted().forEach(start)
            return []
        }
        for pod in pods where pod.isBeingDeleted || !Self.isSteady(pod) {
            start(CoreV1.Pod(pod).spec.nodeName)
        }
        sandbox.all(.persistentVolume).forEach(observe(volume:))
        return living
    }

    func observe(_ batch: CacheBatch) {
        for event in batch.events {
            guard let new: CachedObject = event.new else { continue }
            if event.kind == .pod { start(new.nodeName) }
            if event.kind == .persistentVolume { new.object.map(observe(volume:)) }
        }
    }

    /// An agent deletes the released volumes of its node.
    private func observe(volume: Object) {
        guard CoreV1.PersistentVolume(volume).status.phase == "Released" else { return }
        volume.annotation(VolumeRules.selectedNode).map(start)
    }

    private func start(_ name: String) {
        guard let (node, number, pods) = idle.removeValue(forKey: name) else { return }
        var profile = NodeProfile(of: node, number: number)
        profile.renewMilliseconds = runsIdle ? 45_000 : 86_400_000
        profile.behavior = { pod, container in
            var behavior = ContainerBehavior(ideal: container, of: pod)
            if !container.isInit { behavior.exit = nil }
            return behavior
        }
        sandbox.addHost(profile).node.inherit(pods.filter(Self.isSteady))
    }

    /// A pod that is just starting goes on. One that is stuck stays so.
    private static func isSteady(_ pod: Object) -> Bool {
        let statuses: [JSON] = ["initContainerStatuses", "containerStatuses"].flatMap {
            pod.status[$0]?.elements ?? []
        }
        return pod.status["phase"] != "Pending"
            || statuses.compactMap { $0.path("state", "waiting", "reason") }
                .contains { $0 != "ContainerCreating" && $0 != "PodInitializing" }
    }
}
