import Documents
public import Objects
import Views

/// Finds the events that tell of a node's changes, under the kubelet's reasons. Pure.
public struct NodeChanges: Sendable {
    /// By condition: the reason when it becomes true, and when it becomes false.
    private static let reasons: [String: (ifTrue: String, ifFalse: String)] = [
        "Ready": ("NodeReady", "NodeNotReady"),
        "MemoryPressure": ("NodeHasInsufficientMemory", "NodeHasSufficientMemory"),
        "DiskPressure": ("NodeHasDiskPressure", "NodeHasNoDiskPressure"),
        "PIDPressure": ("NodeHasInsufficientPID", "NodeHasSufficientPID"),
    ]

    private var isCordoned: Bool = false

    public init() {}

    /// Takes the Node as it was read, and tells once of each cordon and uncordon.
    public mutating func observe(_ node: Object) -> [PodEvent] {
        guard CoreV1.Node(node).spec.unschedulable != isCordoned else { return [] }
        isCordoned.toggle()
        return [Self.event(isCordoned ? "NodeNotSchedulable" : "NodeSchedulable", node)]
    }

    /// The events for a status that was written over `old`, which is nil for a new Node.
    public static func between(_ old: Object?, _ new: Object) -> [PodEvent] {
        let before = CoreV1.NodeStatus(old?.status ?? .null)
        let after = CoreV1.NodeStatus(new.status)
        var events: [PodEvent] = []
        let boot: String = after.nodeInfo.bootID
        if !before.nodeInfo.bootID.isEmpty, before.nodeInfo.bootID != boot {
            let text: String = "Node \(new.name) has been rebooted, boot id: \(boot)"
            events.append(PodEvent("Rebooted", text, isWarning: true))
        }
        for condition in after.conditions
        where before.conditions.first(where: { $0.type == condition.type })?.status
            != condition.status
        {
            guard let pair = reasons[condition.type] else { continue }
            events.append(event(condition.status == "True" ? pair.ifTrue : pair.ifFalse, new))
        }
        return events
    }

    private static func event(_ reason: String, _ node: Object) -> PodEvent {
        PodEvent(reason, "Node \(node.name) status is now: \(reason)")
    }
}
