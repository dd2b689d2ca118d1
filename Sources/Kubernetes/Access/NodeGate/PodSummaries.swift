import Basics
import Documents
import Kinds
import Objects
import Store
import Views

/// A watch on all pods that shows only what NetworkPolicies need, so that one host cannot read the
/// environment or command of another host's pods.
final class PodSummaries: WatchStream {
    private struct Recent {
        var byRevision: [Int64: (stored: KeyValue, summary: KeyValue)] = [:]
        var bytes: Int = 0
    }

    /// Every host gets the same events at about the same time, so each is decoded once.
    private static let recent: Locked<Recent> = Locked(Recent())
    private static let recentBytesMax: Int = 4 << 20

    private let watch: any WatchStream
    private let wantsPrevious: Bool

    init(_ request: WatchRequest, _ store: any Store) {
        var whole: WatchRequest = request
        whole.wantsPrevious = true
        watch = store.watch(whole)
        wantsPrevious = request.wantsPrevious
    }

    func next(bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void) {
        watch.next(bytesMax: bytesMax) { done($0.map(self.summaries)) }
    }

    func requestProgress() { watch.requestProgress() }
    func cancel() { watch.cancel() }

    static func summary(_ stored: KeyValue) -> KeyValue {
        var result: KeyValue = stored
        result.value = []
        guard var object = try? Object.decode(stored, as: .pod) else { return result }
        let whole = CoreV1.Pod(object)
        var pod = CoreV1.Pod(["apiVersion": "v1", "kind": "Pod"] as JSON)
        pod.metadata.name = whole.metadata.name
        pod.metadata.namespace = whole.metadata.namespace
        pod.metadata.uid = whole.metadata.uid
        pod.metadata.labels = whole.metadata.labels
        pod.spec.nodeName = whole.spec.nodeName
        pod.spec.hostNetwork = whole.spec.hostNetwork
        var container = CoreV1.Container([:] as JSON)
        container.ports = (whole.spec.containers + whole.spec.initContainers).flatMap(\.ports)
        pod.spec.containers = [container]
        pod.status.phase = whole.status.phase
        pod.status.podIP = whole.status.podIP
        if whole.status.podIPs.count > 1 { pod.status.podIPs = whole.status.podIPs }
        object.json = pod.json
        result.value = object.encodeStored()
        return result
    }

    private static func sharedSummary(_ stored: KeyValue) -> KeyValue {
        guard !stored.value.isEmpty else { return stored }
        let known = recent.withLock { $0.byRevision[stored.modRevision] }
        if let known, known.stored == stored { return known.summary }
        let made: KeyValue = summary(stored)
        recent.withLock { recent in
            if recent.bytes > recentBytesMax { recent = Recent() }
            recent.byRevision[stored.modRevision] = (stored, made)
            recent.bytes += stored.value.count + made.value.count
        }
        return made
    }

    /// Leaves out updates that do not change the summary.
    private func summaries(_ whole: WatchBatch) -> WatchBatch {
        var batch: WatchBatch = whole
        batch.events = []
        for var event in whole.events {
            let previous: KeyValue? = event.previous.map(Self.sharedSummary)
            event.keyValue = Self.sharedSummary(event.keyValue)
            if event.kind == .put, previous?.value == event.keyValue.value { continue }
            event.previous = wantsPrevious ? previous : nil
            batch.events.append(event)
        }
        return batch
    }
}
