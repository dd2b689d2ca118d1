import AgentCore
import Basics
import Documents
import DynamicAdmission
import Kinds
package import Logging
import NodeGate
import ObjectCache
import Objects
import Pipeline
import Reconciling
package import Store

/// The simulated nodes of a real cluster, all on one task and in real time. Their writes pass the
/// node gate, as an agent's do.
package final class LiveNodes {
    /// Of a Node that is simulated although `martlet up` has not made it.
    package static let annotation: String = "martlet.io/simulated"

    private final class Link: NodeLink {
        var events: [EventRecord] = []
        var writer: EventWriter
        private let client: GateClient
        private let pipeline: WritePipeline

        init(node: String, _ pipeline: WritePipeline) {
            client = .agent(node: node)
            self.pipeline = pipeline
            writer = EventWriter(
                store: GatedStore(pipeline, for: client),
                source: EventSource(component: "kubelet", host: node))
        }

        func get(_ key: Bytes) async throws(StoreError) -> Object? {
            let response: RangeResponse = try await pipeline.cache.store.range(
                RangeRequest(.key(key)))
            return response.keyValues.first.flatMap { try? Object.decode($0) }
        }

        func commit(_ request: CommitRequest) async throws(StoreError) -> CommitResponse {
            try await client.commit(request, through: pipeline)
        }

        func report(_ event: PodEvent, about pod: Object) {
            guard events.count < 4_096 else { return }
            events.append(
                EventRecord(
                    event.isWarning ? .warning : .normal, event.reason, event.message, about: pod))
        }
    }

    private let pipeline: WritePipeline
    private let timeline = Timeline(seed: .random(in: .min ... .max), origin: .now())
    private let origin: MonotonicTime = .now()
    private let profiles: [NodeProfile]
    private var nodes: [String: (node: SimulatedNode, link: Link)] = [:]

    package init(_ profiles: [NodeProfile], store: any Store, log: Logger) {
        self.profiles = profiles
        pipeline = .standard(
            cache: ObjectCache(store: store, namesOnly: [.event], log: log), log: log)
    }

    /// Runs until the task is cancelled. Calls `onReady` once, when every node has reported.
    package func run(onReady: () -> Void) async {
        let updates = CacheSubscription(pipeline.cache, kinds: [.node, .pod, .persistentVolume])
        updates.ignoreProgress()
        var (hasListed, isReady) = (false, false)
        defer { timeline.clear() }
        while !Task.isCancelled {
            await timeline.run(
                until: MonotonicTime(
                    nanoseconds: MonotonicTime.now().nanoseconds - origin.nanoseconds))
            for update in updates.take() {
                switch update {
                case .snapshot(let listed, _):
                    take(listed.mapValues { $0.compactMap(\.object) }, isFirst: !hasListed)
                    hasListed = true
                case .events(let batch): batch.events.forEach(take)
                }
            }
            for (_, link) in nodes.values where !link.events.isEmpty {
                let events: [EventRecord] = link.events
                link.events = []
                try? await link.writer.write(events)
            }
            if hasListed, !isReady, nodes.values.allSatisfy({ $0.node.renewals != nil }) {
                isReady = true
                onReady()
            }
            let next = timeline.next.map {
                MonotonicTime(nanoseconds: origin.nanoseconds + $0.nanoseconds)
            }
            await updates.wakeup.wait(until: next)
        }
    }

    private func take(_ listed: [ResourceKind: [Object]], isFirst: Bool) {
        let pods: [String: [Object]] = Dictionary(grouping: listed[.pod] ?? []) {
            $0.spec["nodeName"]?.stringValue ?? ""
        }
        if isFirst {
            let marked: [Object] = (listed[.node] ?? []).filter {
                $0.annotation(Self.annotation) == "true"
            }
            let others = marked.enumerated().map { NodeProfile(of: $1, number: 1_000 + $0) }
            for profile in others + profiles where nodes[profile.name] == nil {
                let link = Link(node: profile.name, pipeline)
                let node = SimulatedNode(profile, timeline: timeline, link: link)
                node.inherit(pods[profile.name, default: []].filter(Self.isReady))
                node.startAgent()
                nodes[profile.name] = (node, link)
            }
        }
        for (name, entry) in nodes {
            entry.node.agent?.list(pods[name] ?? [])
            for volume in listed[.persistentVolume] ?? [] { entry.node.agent?.see(volume: volume) }
        }
    }

    private func take(_ event: CacheEvent) {
        if event.kind == .pod {
            let node: String = (event.new ?? event.old)?.nodeName ?? ""
            nodes[node]?.node.agent?.see(.pod, key: event.key, event.new?.object)
        } else if event.kind == .persistentVolume, let volume: Object = event.new?.object {
            for entry in nodes.values { entry.node.agent?.see(volume: volume) }
        }
    }

    private static func isReady(_ pod: Object) -> Bool {
        (pod.status["conditions"]?.elements ?? []).contains {
            $0["type"] == "Ready" && $0["status"] == "True"
        }
    }
}
