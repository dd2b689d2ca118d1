import AgentCore
import Basics
import Kinds
import NodeGate
import ObjectCache
import Objects
import Pipeline
import Store

/// A simulated node in a sandbox, with its network process and their connections.
package final class SandboxHost {
    private struct GateLink: NodeLink {
        let link: StoreLink
        let client: GateClient
        let pipeline: WritePipeline

        func get(_ key: Bytes) throws(StoreError) -> Object? {
            try link.reach()
            return link.store.objects[key]?.object
        }

        func commit(_ request: CommitRequest) async throws(StoreError) -> CommitResponse {
            let losesAnswer: Bool = try link.beginCommit()
            let response: CommitResponse = try await client.commit(request, through: pipeline)
            if losesAnswer { throw .timeout }
            return response
        }

        /// Nothing in a cluster depends on an agent's events.
        func report(_ event: PodEvent, about pod: Object) {}
    }

    package let node: SimulatedNode
    /// The agent's.
    package let link: StoreLink
    package let network: SimulatedNetwork?
    private var follower: Follower?

    init(_ profile: NodeProfile, store: SandboxStore, gate: WritePipeline) {
        link = StoreLink(store)
        node = SimulatedNode(
            profile, timeline: store.timeline,
            link: GateLink(link: link, client: .agent(node: profile.name), pipeline: gate))
        network = profile.awaitsPolicies ? SimulatedNetwork(node, StoreLink(store)) : nil
        startAgent()
        // A stand-in may get pods before its first heartbeat has read the Node.
        let key: Bytes = ResourceKind.node.key(namespace: "", name: profile.name)
        if profile.capacity == nil, let stored: Object = store.objects[key]?.object {
            node.agent?.see(node: stored)
        }
    }

    package var name: String { node.profile.name }

    /// Does nothing if it runs.
    package func startAgent() {
        node.startAgent()
        guard follower == nil, let agent: SimulatedAgent = node.agent else { return }
        let (name, store) = (name, link.store)
        let wants: (CacheEvent) -> Bool = {
            $0.kind == .pod ? ($0.new ?? $0.old)?.nodeName == name : $0.kind == .persistentVolume
        }
        follower = Follower(link, wants: wants) {
            agent.list(store.pods(onNode: name))
            for cached in store.objects.objects where cached.kind == .persistentVolume {
                if let volume: Object = cached.object { agent.see(volume: volume) }
            }
        } onBatch: { batch in
            for event in batch.events where wants(event) {
                agent.see(event.kind, key: event.key, event.new?.object)
            }
        }
    }

    /// Its containers keep running.
    package func stopAgent() {
        follower?.close()
        follower = nil
        node.stopAgent()
    }

    /// Cuts the power: processes, containers and packet rules are gone, and the disk stays.
    package func shutDown() {
        stopAgent()
        network?.stop()
        network?.clearRules()
        node.losePower()
    }
}

extension SimulatedAgent {
    /// Takes a change of one of the node's pods, or of a PersistentVolume.
    func see(_ kind: ResourceKind, key: Bytes, _ new: Object?) {
        switch (kind == .pod, new) {
        case (true, let pod?): see(pod)
        case (true, nil): seeDeletion(of: key)
        case (false, let volume?): see(volume: volume)
        case (false, nil): break
        }
    }
}
