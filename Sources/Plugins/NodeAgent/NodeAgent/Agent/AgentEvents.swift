import AgentCore
import Basics
import Documents
import Host
import Kinds
import Objects
import PodRuntime
import Reconciling
import Store

/// Queues the events of the node and its pods, so that nothing waits for their commit.
final class AgentEvents: Sendable {
    private enum Message: Sendable {
        case record(EventRecord)
        case gone(ObjectReference, uid: String)
        case stop
    }

    private let store: any Store
    private let nodeName: String
    private let mailbox: Mailbox<Message> = Mailbox(capacity: 4096)

    init(store: any Store, nodeName: String) {
        self.store = store
        self.nodeName = nodeName
    }

    func record(_ event: PodEvent, pod: Object) {
        var record = EventRecord(
            event.isWarning ? .warning : .normal, event.reason, String(event.message.prefix(1024)),
            about: pod)
        if !event.container.isEmpty {
            let list: String? = ["initContainers", "ephemeralContainers"].first { list in
                (pod.spec[list]?.elements ?? []).contains { $0["name"] == .string(event.container) }
            }
            record.fieldPath = "spec.\(list ?? "containers"){\(event.container)}"
        }
        mailbox.post(.record(record))
    }

    func forget(_ pod: Object) {
        mailbox.post(.gone(ObjectReference(pod), uid: pod.uid))
    }

    func warnAboutNode(_ reason: String, _ message: String) {
        recordAboutNode(PodEvent(reason, message, isWarning: true))
    }

    func recordAboutNode(_ event: PodEvent) {
        // `kubectl describe node` looks for the name as the uid.
        let metadata: JSON = ["name": .string(nodeName), "uid": .string(nodeName)]
        record(event, pod: Object(kind: .node, json: ["metadata": metadata]))
    }

    /// Tells of the node's cordons as the agent learns of them, until the task is cancelled.
    func followCordons(_ state: Watched<NodeReporter.State>) async {
        var changes = NodeChanges()
        while !Task.isCancelled {
            let node: Object? = state.value.object
            for event in node.map({ changes.observe($0) }) ?? [] { recordAboutNode(event) }
            await state.wait { $0.object?.revision != node?.revision }
        }
    }

    func run() async {
        var writer = EventWriter(
            store: store, source: EventSource(component: "kubelet", host: nodeName))
        while !Task.isCancelled {
            let batch: [Message] = await mailbox.next()
            guard !Task.isCancelled else { return }
            var records: [EventRecord] = []
            for case .record(let record) in batch { records.append(record) }
            try? await writer.write(records)
            for case .gone(let pod, let uid) in batch { writer.forget(pod, uid: uid) }
        }
    }

    func stop() {
        mailbox.post(.stop)
    }
}
