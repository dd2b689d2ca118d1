import Documents
import Objects
import PodRules
import Views

/// The pods of a DaemonSet and the nodes that they belong on.
struct DaemonTemplate {
    /// The parts of a Node that decide whether a daemon runs there.
    struct Node: Equatable {
        let labels: [String: String]
        let taints: [JSON]
    }

    enum Placement {
        case wanted
        /// A `NoSchedule` taint keeps new pods away and leaves a running one alone.
        case tolerated
        case excluded
    }

    private static let generationLabel: String = "pod-template-generation"
    private static let nameField: String = "metadata.name"

    private let prototype: CoreV1.Pod
    private let affinity: NodeAffinity
    private let tolerations: [JSON]
    let hash: String
    private let generation: String?

    init(_ set: Object, revision: Object) {
        var template: CoreV1.PodTemplateSpec = AppsV1.DaemonSet(set).spec.template
        var keys: [String] = [
            NodeTaint.notReady, NodeTaint.unreachable, NodeTaint.diskPressure,
            NodeTaint.memoryPressure, NodeTaint.pidPressure, NodeTaint.unschedulable,
        ]
        if template.spec.hostNetwork { keys.append(NodeTaint.networkUnavailable) }
        for key in keys {
            var added = CoreV1.Toleration()
            added.key = key
            added.operator = "Exists"
            added.effect =
                key == NodeTaint.notReady || key == NodeTaint.unreachable
                ? "NoExecute" : "NoSchedule"
            template.spec.tolerations.removeAll { $0.key == key && $0.effect == added.effect }
            template.spec.tolerations.append(added)
        }
        hash = revision.label(RevisionHistory.podLabel) ?? ""
        generation = set.annotation("deprecated.daemonset.template.generation")
        template.metadata.labels[RevisionHistory.podLabel] = hash
        template.metadata.labels[Self.generationLabel] = generation
        prototype = CoreV1.Pod(PodTemplate.pod(template.json, controller: set))
        affinity = NodeAffinity(podSpec: template.spec.json)
        tolerations = template.spec.tolerations.map(\.json)
    }

    func placement(_ name: String, _ node: Node) -> Placement {
        let pinned: String = prototype.spec.nodeName
        guard pinned.isEmpty || pinned == name, affinity.matches(name: name, labels: node.labels)
        else { return .excluded }
        let effects: [String] = node.taints.filter { !Toleration.isTolerated($0, by: tolerations) }
            .map { CoreV1.Taint($0).effect }
        if effects.contains("NoExecute") { return .excluded }
        return effects.contains("NoSchedule") ? .tolerated : .wanted
    }

    func isUpdated(_ pod: Object) -> Bool {
        if let generation, pod.label(Self.generationLabel) == generation { return true }
        return pod.label(RevisionHistory.podLabel) == hash
    }

    /// The scheduler binds the pod, so that resources and priorities apply to it.
    func pod(on node: String) -> JSON {
        var field = CoreV1.NodeSelectorRequirement()
        field.key = Self.nameField
        field.operator = "In"
        field.values = [node]
        var term = CoreV1.NodeSelectorTerm()
        term.matchFields = [field]
        var pod: CoreV1.Pod = prototype
        pod.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution
            .nodeSelectorTerms = [term]
        return pod.json
    }

    /// The node that a pod runs on or was created for.
    static func node(of pod: Object) -> String? {
        guard pod.podNode.isEmpty else { return pod.podNode }
        let required: CoreV1.NodeSelector = CoreV1.Pod(pod).spec.affinity.nodeAffinity
            .requiredDuringSchedulingIgnoredDuringExecution
        return required.nodeSelectorTerms.flatMap(\.matchFields)
            .first { $0.key == nameField && $0.operator == "In" }?.values.first
    }
}
