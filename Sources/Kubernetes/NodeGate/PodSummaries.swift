import Basics
import Documents
import Keyspace
import Kinds
import Objects
import Store
import Views

/// A watch on all pods that shows only what NetworkPolicies need, so that one host cannot read the
/// environment or command of another host's pods.
final class PodSummaries: WatchStream {
    private let watch: any WatchStream

    init(_ watch: any WatchStream) { self.watch = watch }

    func next(bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void) {
        watch.next(bytesMax: bytesMax) { done($0.map(Self.summary)) }
    }

    func requestProgress() { watch.requestProgress() }
    func cancel() { watch.cancel() }

    static func summary(_ stored: KeyValue) -> KeyValue {
        var result: KeyValue = stored
        result.value = []
        guard var object = try? Object.decode(stored, as: .pod) else { return result }
        let whole: CoreV1.Pod = CoreV1.Pod(object)
        var pod: CoreV1.Pod = CoreV1.Pod(["apiVersion": "v1", "kind": "Pod"] as JSON)
        pod.metadata.name = whole.metadata.name
        pod.metadata.namespace = whole.metadata.namespace
        pod.metadata.uid = whole.metadata.uid
        pod.metadata.labels = whole.metadata.labels
        pod.spec.nodeName = whole.spec.nodeName
        pod.spec.hostNetwork = whole.spec.hostNetwork
        var container: CoreV1.Container = CoreV1.Container([:] as JSON)
        container.ports = (whole.spec.containers + whole.spec.initContainers).flatMap(\.ports)
        pod.spec.containers = [container]
        pod.status.phase = whole.status.phase
        pod.status.podIP = whole.status.podIP
        object.json = pod.json
        result.value = object.encodeStored()
        return result
    }

    private static func summary(_ whole: WatchBatch) -> WatchBatch {
        var batch: WatchBatch = whole
        for (index, event) in whole.events.enumerated() {
            batch.events[index].keyValue = summary(event.keyValue)
            batch.events[index].previous = event.previous.map(summary)
        }
        return batch
    }
}
