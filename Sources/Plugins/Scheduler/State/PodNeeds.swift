import Documents
import Objects
import PodRules
import Views

/// Everything that decides where a pod goes. Pods with equal needs share their results.
final class PodNeeds: Sendable, Hashable {
    struct Rules: Sendable, Hashable {
        let profile: String
        let tolerations: [JSON]
        let nodeAffinity: NodeAffinity
        let preferredNodes: [JSON]
        let spread: [JSON]
        let images: [String]
        let preempts: Bool
        let size: PlacementSize

        init(_ spec: CoreV1.PodSpec, profile: String) {
            self.profile = profile
            tolerations = spec.tolerations.map(\.json)
            nodeAffinity = NodeAffinity(podSpec: spec.json)
            preferredNodes = spec.affinity.nodeAffinity
                .preferredDuringSchedulingIgnoredDuringExecution.map(\.json)
            spread = spec.topologySpreadConstraints.map(\.json)
            images = (spec.initContainers + spec.containers).map(\.image)
            preempts = spec.preemptionPolicy != "Never"
            size = PlacementSize(podSpec: spec.json)
        }
    }

    let footprint: Footprint
    let rules: Rules
    private let digest: Int

    init(_ footprint: Footprint, _ rules: Rules) {
        self.footprint = footprint
        self.rules = rules
        digest = footprint.hashValue ^ rules.hashValue
    }

    /// Whether filters and local scorers give both pods the same results on every node.
    func judgesNodes(like other: PodNeeds) -> Bool {
        footprint.weighs(like: other.footprint) && rules.profile == other.rules.profile
            && rules.tolerations == other.rules.tolerations
            && rules.nodeAffinity == other.rules.nodeAffinity
    }

    static func == (left: PodNeeds, right: PodNeeds) -> Bool {
        left === right || (left.footprint == right.footprint && left.rules == right.rules)
    }

    func hash(into hasher: inout Hasher) { hasher.combine(digest) }
}
