import AgentCore
import Basics
import Kinds
import NodeGate
import ObjectCache
import Objects
import Pipeline
import Reconciling
import Store

/// A simulated agent's way to a real store.
final class LiveLink: NodeLink {
    private let node: String
    private let client: GateClient
    private let pipeline: WritePipeline
    private var events: [EventRecord] = []
    private var writer: EventWriter

    init(node: String, _ pipeline: WritePipeline) {
        self.node = node
        client = .agent(node: node)
        self.pipeline = pipeline
        writer = EventWriter(
            store: GatedStore(pipeline, for: client),
            source: EventSource(component: "kubelet", host: node))
    }

    var hasEvents: Bool { !events.isEmpty }

    func get(_ key: Bytes) async throws(StoreError) -> Object? {
        // Each heartbeat reads these two. If the cache is behind, the write's guard fails.
        for (kind, namespace) in [(ResourceKind.node, ""), (.lease, "kube-node-lease")]
        where key == kind.key(namespace: namespace, name: node) {
            return try await pipeline.cache.object(kind, namespace: namespace, name: node)?
                .transientObject
        }
        let response: RangeResponse = try await pipeline.cache.store.range(RangeRequest(.key(key)))
        return response.keyValues.first.flatMap { try? Object.decode($0) }
    }

    func commit(_ request: CommitRequest) async throws(StoreError) -> CommitResponse {
        try await client.commit(request, through: pipeline)
    }

    func report(_ event: PodEvent, about object: Object) {
        guard events.count < 4_096 else { return }
        events.append(
            EventRecord(
                event.isWarning ? .warning : .normal, event.reason, event.message, about: object))
    }

    /// Events that the store refuses are dropped.
    func writeEvents() async {
        let due: [EventRecord] = events
        events = []
        try? await writer.write(due)
    }
}
