import Documents
import Informers
import Objects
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
    }

    let footprint: Footprint
    let rules: Rules
    private let digest: Int

    init(_ pod: Object, profile: String) {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        let preferred = spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution
        footprint = Footprint(pod)
        rules = Rules(
            profile: profile, tolerations: spec.tolerations.map(\.json),
            nodeAffinity: NodeAffinity(podSpec: spec.json), preferredNodes: preferred.map(\.json),
            spread: spec.topologySpreadConstraints.map(\.json),
            images: (spec.initContainers + spec.containers).map(\.image),
            preempts: spec.preemptionPolicy != "Never")
        digest = footprint.hashValue ^ rules.hashValue
    }

    static func == (left: PodNeeds, right: PodNeeds) -> Bool {
        left === right || (left.footprint == right.footprint && left.rules == right.rules)
    }

    func hash(into hasher: inout Hasher) { hasher.combine(digest) }
}
